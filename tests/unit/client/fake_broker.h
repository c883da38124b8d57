// A node in memory, for testing the client: one thread on a ROUTER, the real wire format, the protocol's rules for sequences, and
// faults on demand. Stopping and starting it keeps its port and its records, as a node's disk would. Several of them may be one mesh: then
// they have the records in common, as if each sent on at once what another one leads.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>
#include <zmq.hpp>

#include "client/connect_options.h"
#include "schema/record_batch.h"
#include "schema/request.h"
#include "schema/response.h"
#include "tests/unit/client/fake_groups.h"

namespace sedge::test {

// No test waits for so long, unless it fails.
constexpr std::uint32_t kLongMs = 60'000;

class FakeBroker {
  public:
    FakeBroker() { start_as("fake"); }
    // Joins the mesh of another one.
    FakeBroker(const std::string& name, const FakeBroker& other) : mesh_(other.mesh_) { start_as(name); }
    ~FakeBroker() { stop(); }
    FakeBroker(const FakeBroker&) = delete;
    FakeBroker& operator=(const FakeBroker&) = delete;

    std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

    void start() {
        context_ = std::make_unique<zmq::context_t>(1);
        socket_ = std::make_unique<zmq::socket_t>(*context_, zmq::socket_type::router);
        socket_->set(zmq::sockopt::linger, 0);
        socket_->bind("tcp://127.0.0.1:" + (port_ == 0 ? std::string("*") : std::to_string(port_)));
        const auto endpoint = socket_->get(zmq::sockopt::last_endpoint);
        port_ = std::stoi(endpoint.substr(endpoint.rfind(':') + 1));
        stop_ = false;
        thread_ = std::thread([this] { run(); });
    }

    // As a kill: open requests get no answer.
    void stop() {
        if (!thread_.joinable()) return;
        stop_ = true;
        thread_.join();
        socket_.reset();
        context_.reset();  // waits until the port is free
        waiting_.clear();
    }

    void restart() {
        stop();
        start();
    }

    void add_topic(const std::string& name, std::uint32_t partitions, const std::string& max_batch_bytes = "1048576") {
        const std::lock_guard lock(mutex_);
        make_topic(name, partitions, max_batch_bytes);
    }

    // --- What the mesh says of its nodes, and of who leads a partition ---
    void lead(const std::string& topic, const std::string& node, std::uint32_t partition = 0) {
        const std::lock_guard lock(mutex_);
        topics_[topic].partitions[partition].leader = node;
    }
    // `change` gets the node's NodeInfo.
    template <class Change>
    void describe_node(const std::string& name, Change&& change) {
        const std::lock_guard lock(mutex_);
        for (auto& node : mesh_->nodes)
            if (node.name == name) change(node);
    }

    // --- Faults; each counts down by itself ---
    std::atomic<int> lose_produce_answers{0};  // stored, not answered
    std::atomic<int> unconfirmed_produces{0};  // stored, and answered with that error
    std::atomic<int> ignore_produces{0};       // neither stored nor answered
    std::atomic<int> refuse_produces{0};       // with `refusal`
    std::atomic<ErrorCode> refusal{ErrorCode::busy};
    std::atomic<int> corrupt_fetches{0};       // a byte of the body is flipped on the way
    std::atomic<int> refuse_commits{0};        // of a consumer group, with `refusal`
    std::atomic<int> refused_partition{-1};    // nobody leads it: it can be neither read nor written
    std::atomic<bool> hold{false};             // reads nothing: a node that hangs
    std::atomic<int> produce_takes_ms{0};      // a slow link: the next request arrives so much later
    std::atomic<bool> is_cut_off{false};       // from the other nodes: it calls them dead, and takes no records
    std::atomic<int> refuse_ends{0};           // of transactions: noted, and refused with `refusal`

    void forget_producers() {
        const std::lock_guard lock(mutex_);
        for (auto& [name, topic] : topics_)
            for (auto& partition : topic.partitions) partition.producers.clear();
    }
    // Its consumer groups take all members for silent, for so long.
    void pass_group_time(std::uint64_t ms) {
        const std::lock_guard lock(mutex_);
        mesh_->groups.pass_time(ms);
    }
    void forget_groups() {
        const std::lock_guard lock(mutex_);
        mesh_->groups.forget_all();
    }
    // Reading from `from` up to `to` answers "damaged".
    void damage(const std::string& topic, Offset from, Offset to) {
        const std::lock_guard lock(mutex_);
        topics_[topic].partitions[0].damaged = {from, to};
    }
    void lose_last_batch(const std::string& topic) {
        const std::lock_guard lock(mutex_);
        Partition& partition = topics_[topic].partitions[0];
        partition.end = read_batch_header(partition.batches.back())->base_offset;
        partition.batches.pop_back();
    }
    void remove_before(const std::string& topic, Offset start) {
        const std::lock_guard lock(mutex_);
        topics_[topic].partitions[0].start = start;
    }

    // --- What it has ---
    std::vector<std::string> values(const std::string& topic, std::uint32_t partition = 0) {
        const std::lock_guard lock(mutex_);
        std::vector<std::string> out;
        for (const auto& batch : topics_[topic].partitions[partition].batches)
            (void)for_each_record(batch, [&](Offset, RecordView& record) {
                out.emplace_back(as_text(*record.value));
                return true;
            });
        return out;
    }
    std::size_t duplicates() const { return duplicates_; }
    std::size_t fetches() const { return fetches_; }    // that this node was asked for
    std::size_t produces() const { return produces_; }
    std::size_t greetings() const { return greetings_; }
    std::size_t asked_for_mesh() const { return asked_for_mesh_; }
    std::size_t batches(const std::string& topic) {
        const std::lock_guard lock(mutex_);
        return topics_[topic].partitions[0].batches.size();
    }
    // In bytes, of those behind the first `skipped`.
    std::size_t largest_batch(const std::string& topic, std::size_t skipped) {
        const std::lock_guard lock(mutex_);
        std::size_t largest = 0;
        const auto& batches = topics_[topic].partitions[0].batches;
        for (std::size_t i = skipped; i < batches.size(); ++i) largest = std::max(largest, batches[i].size());
        return largest;
    }
    void append(const std::string& topic, const std::vector<std::string>& values, std::uint32_t partition = 0,
                std::uint64_t timestamp_ms = 1'000) {
        BatchBuilder builder;
        for (const auto& value : values) builder.add(timestamp_ms, std::nullopt, as_bytes(value));
        append_batch(topic, builder.finish(), partition);
    }
    void append_batch(const std::string& topic, Buffer batch, std::uint32_t partition = 0) {
        const std::lock_guard lock(mutex_);
        store(topics_[topic].partitions[partition], std::move(batch));
    }
    // Committed readers end here; nullopt: no transaction is open.
    void set_stable_end(const std::string& topic, std::optional<Offset> end) {
        const std::lock_guard lock(mutex_);
        topics_[topic].partitions[0].stable_end = end;
    }
    std::vector<BatchHeader> headers(const std::string& topic, std::uint32_t partition = 0) {
        const std::lock_guard lock(mutex_);
        std::vector<BatchHeader> out;
        for (const auto& batch : topics_[topic].partitions[partition].batches) out.push_back(*read_batch_header(batch));
        return out;
    }
    // Each end_transaction, as "commit 0 t/0 t/1 g:t/0@5": the epoch, the partitions and the offsets. It writes no markers.
    std::vector<std::string> ends() {
        const std::lock_guard lock(mutex_);
        return ends_;
    }
    static constexpr ProducerId kTransactionalProducer{77};

  private:
    struct Remembered {
        std::uint32_t sequence;
        std::uint32_t count;
        Offset offset;
    };
    struct ProducerState {
        std::uint32_t epoch = 0;
        std::uint32_t next = 0;
        std::vector<Remembered> last;
    };
    struct Partition {
        std::string leader = "fake";
        std::vector<Buffer> batches;
        Offset start;
        Offset end;
        std::pair<Offset, Offset> damaged{};
        std::map<std::uint64_t, ProducerState> producers;
        std::optional<Offset> stable_end;
        Offset end_for(std::optional<Isolation> isolation) const { return isolation == Isolation::uncommitted ? end : stable_end.value_or(end); }
    };
    struct Topic {
        std::vector<Partition> partitions;
        std::string max_batch_bytes;
        TopicId id;  // once somebody has asked
    };
    struct Mesh {
        std::mutex mutex;
        std::map<std::string, Topic> topics;
        std::vector<NodeInfo> nodes;
        FakeGroups groups;
        std::uint8_t topics_named = 0;
        std::string id = "mesh of " + std::to_string(reinterpret_cast<std::uintptr_t>(this));
    };
    struct WaitingFetch {
        std::string peer;
        std::uint64_t id;
        std::string topic;
        FetchRequest request;
        std::chrono::steady_clock::time_point until;
    };

    void start_as(const std::string& name) {
        name_ = name;
        start();
        const std::lock_guard lock(mutex_);
        mesh_->nodes.push_back({name, "tcp://" + address(), "alive", "", true, {}});
    }

    void run() {
        while (!stop_) {
            zmq_pollitem_t item{socket_->handle(), 0, ZMQ_POLLIN, 0};
            zmq_poll(&item, 1, 5);
            for (int i = 0; i < 100 && !hold && std::chrono::steady_clock::now() >= link_free_at_ && receive(); ++i) {}
            const std::lock_guard lock(mutex_);
            const auto now = std::chrono::steady_clock::now();
            mesh_->groups.answer_at(name_, [&](const auto& peer, std::uint64_t id, const auto& response) { answer(peer, id, response); });
            std::erase_if(waiting_, [&](const WaitingFetch& waiting) { return try_fetch(waiting, now >= waiting.until); });
        }
    }

    bool receive() {
        zmq::message_t peer;
        zmq::message_t head;
        if (!socket_->recv(peer, zmq::recv_flags::dontwait)) return false;
        (void)socket_->recv(head);
        Buffer body;
        while (head.more()) {
            zmq::message_t more;
            (void)socket_->recv(more);
            const auto* bytes = static_cast<const std::byte*>(more.data());
            body.insert(body.end(), bytes, bytes + more.size());
            if (!more.more()) break;
        }
        const ByteView frame(static_cast<const std::byte*>(head.data()), head.size());
        auto decoded = decode_request(frame);
        auto* request = std::get_if<Request>(&decoded);
        if (request == nullptr) return true;
        if (body.empty()) body.assign(frame.begin() + static_cast<std::ptrdiff_t>(request->header_bytes), frame.end());
        const std::lock_guard lock(mutex_);
        const std::string from = peer.to_string();
        std::visit([&](const auto& asked) { handle(from, request->correlation_id, asked, body); }, request->body);
        return true;
    }

    void answer(const std::string& peer, std::uint64_t id, const ResponseBody& response, const std::vector<Buffer>& frames = {}) {
        Buffer head;
        encode_response(id, response, head);
        socket_->send(zmq::buffer(peer), zmq::send_flags::sndmore);
        socket_->send(zmq::buffer(head.data(), head.size()), frames.empty() ? zmq::send_flags::none : zmq::send_flags::sndmore);
        for (std::size_t i = 0; i < frames.size(); ++i)
            socket_->send(zmq::buffer(frames[i].data(), frames[i].size()),
                          i + 1 < frames.size() ? zmq::send_flags::sndmore : zmq::send_flags::none);
    }
    void refuse(const std::string& peer, std::uint64_t id, ErrorCode code, std::optional<Offset> next = {}) {
        answer(peer, id, ErrorResponse{{code, "the fake says " + std::string(to_string(code))}, next, {}, {}});
    }

    static bool count_down(std::atomic<int>& fault) {
        if (fault <= 0) return false;
        --fault;
        return true;
    }

    Partition* find(std::string_view topic, PartitionIndex partition) {
        const auto found = topics_.find(std::string(topic));
        if (found == topics_.end() || partition.value >= found->second.partitions.size()) return nullptr;
        return &found->second.partitions[partition.value];
    }

    void store(Partition& partition, Buffer batch) {
        const auto header = read_batch_header(batch);
        stamp_batch(batch, partition.end, 5'000, Epoch{1});
        partition.end = partition.end + header->count;
        partition.batches.push_back(std::move(batch));
    }

    void make_topic(const std::string& name, std::uint32_t partitions, const std::string& max_batch_bytes) {
        topics_[name].partitions.resize(partitions);
        topics_[name].max_batch_bytes = max_batch_bytes;
        mesh_->groups.add_topic(name, partitions);
    }

    TopicId id_of(const std::string& name) {
        TopicId& id = topics_[name].id;
        if (id == TopicId{}) id.bytes[0] = ++mesh_->topics_named;
        return id;
    }
    TopicInfo describe(const std::string& name) {
        TopicInfo info;
        info.name = name;
        info.id = id_of(name);
        info.config = {{"max_batch_bytes", topics_[name].max_batch_bytes}};
        std::uint32_t index = 0;
        for (const auto& partition : topics_[name].partitions) {
            PartitionInfo entry;
            entry.partition = PartitionIndex{index++};
            if (!partition.leader.empty()) entry.leader = partition.leader;
            for (const auto& node : mesh_->nodes) entry.replicas.push_back(node.name);
            entry.isr = entry.replicas;
            entry.start = partition.start;
            entry.end = entry.high_watermark = partition.end;
            info.partitions.push_back(entry);
        }
        return info;
    }

    void handle(const std::string& peer, std::uint64_t id, const DescribeTopicRequest& asked, const Buffer&) {
        if (find(asked.topic, PartitionIndex{0}) == nullptr) return refuse(peer, id, ErrorCode::unknown_topic);
        answer(peer, id, TopicResponse{describe(std::string(asked.topic))});
    }
    void handle(const std::string& peer, std::uint64_t id, const CreateTopicRequest& asked, const Buffer&) {
        const std::string name(asked.topic);
        if (topics_.contains(name)) return refuse(peer, id, ErrorCode::topic_exists);
        make_topic(name, asked.partitions, "1048576");
        if (count_down(lose_produce_answers)) return;
        answer(peer, id, TopicResponse{describe(name)});
    }
    void handle(const std::string& peer, std::uint64_t id, const DeleteTopicRequest& asked, const Buffer&) {
        if (topics_.erase(std::string(asked.topic)) == 0) return refuse(peer, id, ErrorCode::unknown_topic);
        mesh_->groups.remove_topic(std::string(asked.topic));
        answer(peer, id, DeleteTopicResponse{});
    }
    void handle(const std::string& peer, std::uint64_t id, const MetadataRequest& asked, const Buffer&) {
        ++asked_for_mesh_;
        MetadataResponse response;
        response.nodes = mesh_->nodes;
        for (auto& node : response.nodes)
            if (is_cut_off && node.name != name_) node.state = "dead";
        for (const auto& entry : topics_) response.topics.push_back(describe(entry.first));
        for (const auto topic : asked.topics)
            if (!topics_.contains(std::string(topic))) response.unknown.emplace_back(topic);
        answer(peer, id, response);
    }
    void handle(const std::string& peer, std::uint64_t id, const ListOffsetsRequest& asked, const Buffer&) {
        const auto* partition = find(asked.topic, asked.partition);
        if (partition == nullptr) return refuse(peer, id, ErrorCode::unknown_topic);
        if (static_cast<int>(asked.partition.value) == refused_partition) return refuse(peer, id, ErrorCode::not_leader);
        answer(peer, id, ListOffsetsResponse{asked.at == ListOffsetsRequest::At::start ? partition->start : partition->end_for(asked.isolation)});
    }
    void handle(const std::string& peer, std::uint64_t id, const InitTransactionsRequest&, const Buffer&) {
        answer(peer, id, TransactionResponse{kTransactionalProducer, 0});
    }
    void handle(const std::string& peer, std::uint64_t id, const EndTransactionRequest& asked, const Buffer&) {
        const auto name = [](const auto& place) { return std::string(place.topic) + "/" + std::to_string(place.partition.value); };
        std::string& text = ends_.emplace_back((asked.commit ? "commit " : "abort ") + std::to_string(asked.epoch));
        for (const NamedPartition& each : asked.partitions) text += " " + name(each);
        for (const TransactionOffsets& group : asked.groups)
            for (const GroupOffset& each : group.offsets) text += " " + std::string(group.group) + ":" + name(each) + "@" + std::to_string(each.offset.value);
        if (count_down(refuse_ends)) return refuse(peer, id, refusal);
        answer(peer, id, TransactionResponse{kTransactionalProducer, asked.epoch + 1});
    }
    void handle(const std::string& peer, std::uint64_t id, const HelloRequest&, const Buffer&) {
        ++greetings_;
        HelloResponse response;
        response.node = name_;
        response.mesh_id = mesh_->id;
        answer(peer, id, response);
    }
    void handle(const std::string& peer, std::uint64_t id, const GroupHeartbeatRequest& asked, const Buffer&) { ask_groups(peer, id, asked); }
    void handle(const std::string& peer, std::uint64_t id, const DescribeGroupRequest& asked, const Buffer&) { ask_groups(peer, id, asked); }
    void handle(const std::string& peer, std::uint64_t id, const CommitOffsetsRequest& asked, const Buffer&) {
        if (count_down(refuse_commits)) return refuse(peer, id, refusal);
        ask_groups(peer, id, asked);
    }
    void ask_groups(const std::string& peer, std::uint64_t id, const RequestBody& asked) {
        if (is_cut_off) return refuse(peer, id, ErrorCode::not_leader);
        mesh_->groups.on_request(name_, peer, id, asked);  // run() hands over the answers
    }
    template <class Other>
    void handle(const std::string& peer, std::uint64_t id, const Other&, const Buffer&) {
        refuse(peer, id, ErrorCode::unknown_api);
    }

    void handle(const std::string& peer, std::uint64_t id, const ProduceRequest& asked, const Buffer& body) {
        ++produces_;
        link_free_at_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(produce_takes_ms);
        if (count_down(ignore_produces)) return;
        if (count_down(refuse_produces)) return refuse(peer, id, refusal);
        auto* partition = find(asked.topic, asked.partition.value_or(PartitionIndex{0}));
        if (partition == nullptr) return refuse(peer, id, ErrorCode::unknown_topic);
        if (is_cut_off) return refuse(peer, id, ErrorCode::not_leader);
        if (asked.partition && refused_partition == static_cast<int>(asked.partition->value)) return refuse(peer, id, ErrorCode::not_leader);
        const auto header = check_batch(body);
        if (!header.ok()) return refuse(peer, id, ErrorCode::corrupt_batch);
        ProduceResponse response;
        response.partition = *asked.partition;
        response.offset = partition->end;
        if (header->producer_id.value != 0) {
            const auto verdict = check_sequence(*partition, *header, response);
            if (verdict != ErrorCode::ok) return refuse(peer, id, verdict);
        }
        if (!response.duplicate) store(*partition, body);
        if (count_down(lose_produce_answers) || asked.acks == Acks::none) return;
        if (count_down(unconfirmed_produces)) return refuse(peer, id, ErrorCode::unconfirmed);
        answer(peer, id, response);
    }

    ErrorCode check_sequence(Partition& partition, const BatchHeader& header, ProduceResponse& response) {
        const bool known = partition.producers.contains(header.producer_id.value);
        if (!known && header.base_sequence != 0) return ErrorCode::unknown_producer;
        auto& producer = partition.producers[header.producer_id.value];
        if (header.producer_epoch < producer.epoch) return ErrorCode::stale_producer_epoch;
        if (header.producer_epoch > producer.epoch) {
            if (header.base_sequence != 0) return ErrorCode::out_of_order_sequence;
            producer = {header.producer_epoch, 0, {}};
        }
        for (const auto& before : producer.last) {
            if (before.sequence != header.base_sequence || before.count != header.count) continue;
            response.duplicate = true;
            response.offset = before.offset;
            ++duplicates_;
            return ErrorCode::ok;
        }
        if (header.base_sequence != producer.next) return ErrorCode::out_of_order_sequence;
        producer.last.push_back({header.base_sequence, header.count, partition.end});
        if (producer.last.size() > limits::kBatchesInFlight) producer.last.erase(producer.last.begin());
        producer.next += header.count;
        return ErrorCode::ok;
    }

    void handle(const std::string& peer, std::uint64_t id, const FetchRequest& asked, const Buffer&) {
        if (refused_partition == static_cast<int>(asked.partition.value)) return refuse(peer, id, ErrorCode::not_leader);
        ++fetches_;
        const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(asked.max_wait_ms);
        WaitingFetch waiting{peer, id, std::string(asked.topic), asked, until};
        if (!try_fetch(waiting, false)) waiting_.push_back(std::move(waiting));
    }

    bool try_fetch(const WaitingFetch& fetch, bool overdue) {
        auto* partition = find(fetch.topic, fetch.request.partition);
        if (partition == nullptr) return refuse(fetch.peer, fetch.id, ErrorCode::unknown_topic), true;
        const auto at = fetch.request.offset;
        if (at < partition->start) return refuse(fetch.peer, fetch.id, ErrorCode::offset_out_of_range, partition->start), true;
        if (at > partition->end) return refuse(fetch.peer, fetch.id, ErrorCode::offset_out_of_range, partition->start), true;
        if (at >= partition->damaged.first && at < partition->damaged.second)
            return refuse(fetch.peer, fetch.id, ErrorCode::damaged, partition->damaged.second), true;
        const Offset end = partition->end_for(fetch.request.isolation);
        if (at >= end && !overdue) return false;
        std::vector<Buffer> frames;
        std::size_t bytes = 0;
        for (const auto& batch : partition->batches) {
            const auto header = read_batch_header(batch);
            if (header->end_offset() <= at || header->base_offset >= end) continue;
            if (header->base_offset >= partition->damaged.first && header->base_offset < partition->damaged.second) break;
            if (bytes > 0 && bytes + batch.size() > fetch.request.max_bytes) break;
            bytes += batch.size();
            frames.push_back(batch);
        }
        if (!frames.empty() && count_down(corrupt_fetches)) frames.back().back() ^= std::byte{1};
        FetchResponse response;
        response.start = partition->start;
        response.end = response.high_watermark = partition->end;
        if (fetch.request.isolation) response.stable_end = partition->end_for(Isolation::committed);
        response.topic_id = id_of(fetch.topic);
        answer(fetch.peer, fetch.id, response, frames);
        return true;
    }

    std::unique_ptr<zmq::context_t> context_;
    std::unique_ptr<zmq::socket_t> socket_;
    int port_ = 0;
    std::atomic<bool> stop_{false};
    std::thread thread_;
    std::string name_;
    const std::shared_ptr<Mesh> mesh_ = std::make_shared<Mesh>();
    std::mutex& mutex_ = mesh_->mutex;
    std::map<std::string, Topic>& topics_ = mesh_->topics;
    std::vector<WaitingFetch> waiting_;
    std::vector<std::string> ends_;
    std::chrono::steady_clock::time_point link_free_at_{};
    std::atomic<std::size_t> duplicates_{0};
    std::atomic<std::size_t> fetches_{0};
    std::atomic<std::size_t> produces_{0};
    std::atomic<std::size_t> greetings_{0};
    std::atomic<std::size_t> asked_for_mesh_{0};
};

// How a client finds it, with short waits.
inline ConnectOptions to(const FakeBroker& broker, std::uint32_t request_timeout_ms = 2'000) {
    ConnectOptions options;
    options.nodes = {broker.address()};
    options.request_timeout_ms = request_timeout_ms;
    options.reconnect_max_ms = 50;
    return options;
}

}  // namespace sedge::test
