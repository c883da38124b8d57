// Several brokers, their journals and the network between them, in memory and under the test's control.
#pragma once

#include <catch2/catch.hpp>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/log/epoch_jump.h"
#include "node/core/peer/peer_envelope.h"
#include "tests/unit/core/support/broker_shell.h"

namespace sedge::node {

// Some of them fill a segment.
constexpr std::size_t kLargeRecordBytes = 900u << 10;

class MeshShell {
  public:
    // What a backup holds.
    struct Disk {
        std::vector<std::vector<JournalEntry>> stored;  // durable writes
        std::size_t newest_roll = 0;
        std::uint64_t starts = 0;
        Epoch epoch{};
    };
    struct Node {
        std::uint64_t number = 0;
        std::string name;
        std::uint64_t id = 0;
        std::uint64_t starts = 0;
        std::unique_ptr<Broker> broker;
        std::vector<std::vector<JournalEntry>> stored;  // durable writes
        std::deque<JournalWrite> queued;
        std::vector<ReadEffect> reads;
        std::size_t reads_done = 0;
        std::vector<Buffer> kept_aside;  // batches, before they were cut off
        bool kept_committed = false;     // some of them may have been committed
        std::set<std::pair<PartitionId, std::uint64_t>> damaged;  // batches that do not verify, by their first offset
        bool can_repair = true;                                   // them in place
        std::vector<Remark> remarks;                              // of all its starts
        std::size_t newest_roll = 0;
        bool is_full = false;     // no further segment can be made
        bool has_last_segment = true;  // see JournalRoom::is_last
        bool is_stalled = false;  // nothing becomes durable
        bool has_lost_a_write = false;  // as its next start finds out
        std::vector<std::pair<PartitionId, Offset>> lost;  // how far partitions once reached, as it finds out, too
        std::uint64_t lives = 0;  // starts, whatever disk they were on
        Epoch epoch;              // of its newest start
        std::uint64_t boot = 1;   // of its machine
        std::uint32_t agreed_level = 0;  // the mesh's feature level, as it knows it
        std::string last_words;   // why the mesh did not let its process go on
    };

    // The first `running` nodes run; start() the others when they are to join.
    explicit MeshShell(std::size_t count) : MeshShell(count, count) {}
    MeshShell(std::size_t count, std::size_t running) {
        for (std::size_t i = 0; i < count; ++i) {
            Node node;
            node.number = i + 1;
            node.name = std::string(1, static_cast<char>('a' + i));
            node.id = 100 + i;
            nodes_.push_back(std::move(node));
        }
        for (std::size_t i = 0; i < running; ++i) start(i);
    }

    Node& node(std::size_t i) { return nodes_.at(i); }
    Broker& broker(std::size_t i) { return *nodes_.at(i).broker; }
    bool runs(std::size_t i) { return nodes_.at(i).broker != nullptr; }
    Now now{1'000, 1'700'000'000'000, true};
    std::set<std::pair<std::size_t, std::size_t>> cut;  // links that lose everything, by direction
    std::set<std::size_t> paused;                       // processes that are stopped: what comes for them waits
    std::function<bool()> loses = [] { return false; };
    std::size_t max_uncommitted_batches = BrokerOptions().max_uncommitted_batches;  // of nodes that start from then on
    std::size_t recent_bytes = BrokerOptions().recent_bytes;                        // the same
    std::uint64_t scrub_bytes_per_second = 0;                                       // the same
    std::size_t link_bytes_per_ms = 0;  // 0: any number at once. Records wait for each other, and nothing else waits for them
    std::map<std::size_t, std::uint64_t> clock_ahead_ms;  // of a node's wall clock
    std::map<std::size_t, std::string> software;          // of a node, from its next start on
    std::map<std::size_t, std::uint32_t> feature_level;   // the same
    std::uint64_t isr_wait_ms = BrokerOptions().isr_wait_ms;  // of nodes that start from then on
    std::uint64_t replica_lag_ms = 1'000;                     // the same
    std::uint64_t rebuild_after_ms = UINT64_MAX;              // the same
    std::uint64_t tombstone_ms = BrokerOptions().membership.tombstone_ms;  // the same
    SecurityOptions security;                                 // the same
    Principal principal;                                      // of the requests that send() makes
    RequestStamp stamp;                                       // the same
    std::uint64_t forward_delay_ms = 0;                       // of each forwarded request
    bool drops_oldest_when_full = false;                      // of nodes that start from then on
    std::uint64_t admin_reserve_bytes = BrokerOptions().admin_reserve_bytes;  // the same
    std::function<void(Broker&)> before_start = [](Broker&) {};               // the same

    void start(std::size_t i) {
        Node& node = nodes_[i];
        ++node.starts;
        ++node.lives;
        BrokerOptions options;
        options.node_name = node.name;
        options.node_id = NodeId{node.id};
        options.mesh_id = std::string(32, 'e');
        options.start_nonce = node.id * 1000 + node.lives;
        options.starts = node.starts;
        options.machine_boot = node.boot;
        options.epoch = node.epoch = jump_epoch(node.epoch, Random(options.start_nonce).next());
        options.peer_address = "sim://" + std::to_string(i);
        options.advertised_address = "tcp://" + node.name + ":1";
        options.random_seed = options.start_nonce;
        options.membership.probe_interval_ms = 200;
        options.membership.ping_timeout_ms = 60;
        options.membership.tombstone_ms = tombstone_ms;
        options.replica_lag_ms = replica_lag_ms;
        options.max_uncommitted_batches = max_uncommitted_batches;
        options.recent_bytes = recent_bytes;
        options.scrub_bytes_per_second = scrub_bytes_per_second;
        options.segment_bytes = 16u << 20;
        options.admin_reserve_bytes = admin_reserve_bytes;
        if (software.contains(i)) options.software = software[i];
        if (feature_level.contains(i)) options.feature_level = feature_level[i];
        options.isr_wait_ms = isr_wait_ms;
        options.rebuild_after_ms = rebuild_after_ms;
        options.security = security;
        options.drops_oldest_when_full = drops_oldest_when_full;
        if (i > 0 || node.starts > 1 || wiped_founder)
            for (std::size_t other = 0; other < nodes_.size(); ++other)
                if (other != i && runs(other) && nodes_[other].id != node.id) {
                    Member known;
                    known.id = NodeId{nodes_[other].id};
                    known.facts.name = nodes_[other].name;
                    known.facts.peer_address = "sim://" + std::to_string(other);
                    options.known_members.push_back(known);
                    break;
                }
        node.broker = std::make_unique<Broker>(options);
        for (std::size_t w = node.newest_roll; w < node.stored.size(); ++w) restore(node, node.stored[w]);
        for (const auto& [partition, end] : std::exchange(node.lost, {})) node.broker->restore_lost(partition, end);
        if (std::exchange(node.has_lost_a_write, false)) node.broker->restore_unknown_loss();
        node.broker->on_synced(node.stored.size());
        before_start(*node.broker);
        node.broker->start(now, {true, false});
        turn(i);
    }
    // The process ends: what was not durable is gone.
    void kill(std::size_t i, bool others_notice = true) {
        Node& node = nodes_[i];
        node.broker.reset();
        node.queued.clear();
        node.reads.clear();
        if (!others_notice) return;
        for (std::size_t other = 0; other < nodes_.size(); ++other)
            if (other != i && runs(other)) broker(other).on_peer_lost(now, NodeId{node.id});
    }
    void wipe(std::size_t i) {
        Node& node = nodes_[i];
        node.stored.clear();
        node.newest_roll = 0;
        node.id += 1000;
        node.starts = node.lives = 0;
        node.epoch = {};
        wiped_founder = wiped_founder || i == 0;
    }

    void set_full(std::size_t i, bool is_full) {
        nodes_[i].is_full = is_full;
        if (!is_full) nodes_[i].has_last_segment = true;
        if (runs(i)) broker(i).on_room(now, room_of(nodes_[i]));
    }

    Disk copy_disk(std::size_t i) const { return {nodes_[i].stored, nodes_[i].newest_roll, nodes_[i].starts, nodes_[i].epoch}; }
    // Of a node that does not run.
    void put_back(std::size_t i, const Disk& disk) {
        nodes_[i].stored = disk.stored;
        nodes_[i].newest_roll = disk.newest_roll;
        nodes_[i].starts = disk.starts;
        nodes_[i].epoch = disk.epoch;
    }
    // Another machine with a copy of this node's disk. The new one's index.
    std::size_t clone(std::size_t i, const Disk& disk) {
        Node copy;
        copy.number = nodes_[i].number;
        copy.name = nodes_[i].name;
        copy.id = nodes_[i].id;
        copy.lives = 500;
        nodes_.push_back(std::move(copy));
        put_back(nodes_.size() - 1, disk);
        return nodes_.size() - 1;
    }

    // One millisecond: ticks, turns, messages, and whatever waits for a disk.
    void step() {
        ++now.monotonic_ms;
        ++now.wall_ms;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            if (!runs(i) || paused.contains(i)) continue;
            if (broker(i).next_tick_ms() <= now.monotonic_ms) broker(i).on_tick(now_at(i));
            turn(i);
        }
        deliver();
        for (std::size_t i = 0; i < nodes_.size(); ++i) complete(i);
    }
    std::uint64_t next_tick_ms(std::size_t i) { return broker(i).next_tick_ms(); }
    void pass(std::uint64_t time_ms) {
        for (std::uint64_t i = 0; i < time_ms; ++i) step();
    }
    template <class Condition>
    bool until(Condition&& condition, std::uint64_t limit_ms = 20'000) {
        for (std::uint64_t i = 0; i < limit_ms; ++i) {
            if (condition()) return true;
            step();
        }
        return condition();
    }

    std::uint64_t send(std::size_t i, const RequestBody& body, ByteView payload = {}) {
        const std::uint64_t id = next_correlation_id_++;
        Buffer header;
        encode_request(id, body, header);
        header.insert(header.end(), payload.begin(), payload.end());
        asked_[id] = body.index();
        TestMessage message({std::move(header)});
        broker(i).on_message(now_at(i), ConnectionId{"c", {}, principal, {}, stamp}, message);
        return id;
    }
    std::optional<TestAnswer> take(std::uint64_t id) {
        const auto found = answers_.find(id);
        if (found == answers_.end()) return std::nullopt;
        std::optional<TestAnswer> out(std::move(found->second));
        answers_.erase(found);
        return out;
    }
    TestAnswer ask(std::size_t i, const RequestBody& body, ByteView payload = {}) {
        const std::uint64_t id = send(i, body, payload);
        REQUIRE(until([&] { return answers_.contains(id); }));
        return std::move(*take(id));
    }
    static ErrorCode error(const TestAnswer& answer) { return BrokerShell::error(answer); }

    std::optional<Broker::PartitionView> view(std::size_t i, std::string_view topic, std::uint32_t partition = 0) {
        if (!runs(i)) return std::nullopt;
        for (auto& each : broker(i).partitions())
            if (each.topic == topic && each.id.partition.value == partition) return each;
        return std::nullopt;
    }
    std::optional<std::size_t> leader(std::string_view topic, std::uint32_t partition = 0) {
        std::optional<std::size_t> found;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            const auto each = view(i, topic, partition);
            if (each && each->leads && (!found || view(*found, topic, partition)->epoch < each->epoch)) found = i;
        }
        return found;
    }
    // The batches of a partition as a node's journal has them, by offset.
    std::map<std::uint64_t, Buffer> log(std::size_t i, std::string_view topic, std::uint32_t partition = 0) {
        std::map<std::uint64_t, Buffer> out;
        const auto wanted = view(i, topic, partition);
        if (!wanted) return out;
        for (const auto& write : nodes_[i].stored) apply(write, wanted->id, out);
        return out;
    }

  protected:
    // What others get of a message's first frame.
    std::function<Buffer(const Buffer&)> on_wire = [](const Buffer& header) { return header; };

  private:
    struct InFlight {
        std::size_t from, to;
        std::vector<Buffer> frames;
        std::uint64_t arrives_ms = 0;
    };
    // When its last byte is there.
    std::uint64_t arrival_ms(const InFlight& message) {
        const auto envelope = decode_peer_envelope(message.frames.front());
        if (link_bytes_per_ms == 0 || !envelope || envelope->kind != PeerKind::chunks) return now.monotonic_ms;
        std::size_t bytes = 0;
        for (const Buffer& frame : message.frames) bytes += frame.size();
        std::uint64_t& busy_until_ms = busy_until_ms_[{message.from, message.to}];
        return busy_until_ms = std::max(busy_until_ms, now.monotonic_ms) + bytes / link_bytes_per_ms;
    }
    static void apply(const std::vector<JournalEntry>& write, const PartitionId& id, std::map<std::uint64_t, Buffer>& out) {
        for (const JournalEntry& entry : write) {
            if (entry.partition != id) continue;
            if (entry.type == EntryType::truncated) out.erase(out.lower_bound(entry.base_offset.value), out.end());
            if (entry.type == EntryType::log_made) out.clear();
            // After a purge the start may lie inside a batch, which stays.
            while (entry.type == EntryType::log_start && !out.empty() && read_batch_header(out.begin()->second)->end_offset() <= entry.base_offset)
                out.erase(out.begin());
            const ByteView bytes = entry.payload.view();
            if (entry.type == EntryType::records_lost)
                out.erase(out.lower_bound(entry.base_offset.value), out.lower_bound(read_batch_header(bytes)->end_offset().value));
            if (entry.type == EntryType::batch || entry.type == EntryType::records_lost)
                out[entry.base_offset.value] = Buffer(bytes.begin(), bytes.end());
        }
    }
    void restore(Node& node, const std::vector<JournalEntry>& entries) {
        for (const JournalEntry& entry : entries) {
            const ByteView payload = entry.payload.view();
            if (entry.type == EntryType::checkpoint) {
                REQUIRE(node.broker->restore_checkpoint(payload) == Status{});
                continue;
            }
            JournalEntry bare = entry;
            bare.payload = {};
            REQUIRE(node.broker->restore_entry(bare, entry.type == EntryType::batch ? payload.first(kBatchHeaderBytes) : payload) == Status{});
        }
    }
    static JournalRoom room_of(const Node& node) {
        const bool is_last = node.is_full && node.has_last_segment;
        return {!node.is_full || is_last, node.is_full, is_last};
    }
    Now now_at(std::size_t i) {
        Now there = now;
        if (clock_ahead_ms.contains(i)) there.wall_ms += clock_ahead_ms[i];
        return there;
    }
    void turn(std::size_t i) {
        Node& node = nodes_[i];
        Effects effects;
        node.broker->take_effects(now_at(i), effects);
        node.agreed_level = agreed_feature_level(*node.broker);
        for (const Remark& remark : effects.remarks) {
            node.remarks.push_back(remark);
            if (!remark.is_last) continue;
            node.last_words = remark.reason;
            return kill(i, false);
        }
        for (JournalWrite& write : effects.writes) {
            if (write.roll && node.is_full) node.has_last_segment = false;
            if (write.roll) node.broker->on_room(now, room_of(node));
            node.queued.push_back(std::move(write));
        }
        for (ReadEffect& read : effects.reads) node.reads.push_back(std::move(read));
        for (Send& send : effects.sends) receive(std::move(send));
        for (SendPeer& send : effects.peer_sends) {
            const std::size_t to = static_cast<std::size_t>(std::stoul(send.address.substr(6)));
            InFlight message{i, to, {on_wire(send.header)}};
            for (const SharedBytes& each : send.body) message.frames.emplace_back(each.view().begin(), each.view().end());
            message.arrives_ms = arrival_ms(message);
            if (forward_delay_ms != 0 && decode_peer_envelope(send.header).value().kind == PeerKind::forward_request)
                message.arrives_ms = now.monotonic_ms + forward_delay_ms;
            network_.push_back(std::move(message));
        }
    }
    void deliver() {
        auto messages = std::exchange(network_, {});
        for (InFlight& each : messages) {
            if (each.arrives_ms > now.monotonic_ms || paused.contains(each.to)) {
                network_.push_back(std::move(each));
                continue;
            }
            REQUIRE(each.frames.size() <= limits::kMaxFramesPerMessage);
            if (!runs(each.to) || cut.contains({each.from, each.to}) || loses()) continue;
            TestMessage message(std::move(each.frames));
            broker(each.to).on_peer_message(now_at(each.to), message);
        }
    }
    void complete(std::size_t i) {
        Node& node = nodes_[i];
        if (!node.broker || node.is_stalled || paused.contains(i)) return;
        WriteToken last;
        for (; !node.queued.empty(); node.queued.pop_front()) {
            JournalWrite& write = node.queued.front();
            last = write.token;
            if (write.roll) node.newest_roll = node.stored.size();
            for (const JournalEntry& entry : write.entries)
                if (entry.type == EntryType::log_made) std::erase_if(node.damaged, [&](const auto& each) { return each.first == entry.partition; });
            node.stored.push_back(std::move(write.entries));
        }
        node.broker->on_synced(node.stored.size());
        if (last.value != 0) node.broker->on_durable(now, last);
        node.reads_done += node.reads.size();
        for (ReadEffect& read : std::exchange(node.reads, {}))
            if (auto* records = std::get_if<ReadRecords>(&read)) {
                node.broker->on_read(now, records->read_id, find(i, *records));
            } else if (auto* kept = std::get_if<KeepAside>(&read)) {
                const auto all = log(i, kept->topic, kept->partition.partition.value);
                for (auto at = all.lower_bound(kept->from.value); at != all.end(); ++at) node.kept_aside.push_back(at->second);
                node.kept_committed = node.kept_committed || kept->may_be_committed;
                node.broker->on_read(now, kept->read_id, {});
            }
    }
    ReadResult find(std::size_t i, const ReadRecords& read) {
        if (!read.replacement.empty() && nodes_[i].can_repair)
            std::erase_if(nodes_[i].damaged, [&](const auto& each) {
                return each.first == read.partition && each.second >= read.offset.value && each.second < read.end.value;
            });
        ReadResult result;
        std::map<std::uint64_t, Buffer> all;
        for (const auto& write : nodes_[i].stored) apply(write, read.partition, all);
        std::size_t bytes = 0;
        for (const auto& [base, batch] : all) {
            const auto header = read_batch_header(batch);
            if (header->end_offset() <= read.offset || header->base_offset >= read.end) continue;
            if (bytes > 0 && bytes + batch.size() > read.max_bytes) break;
            if (bytes == 0 && header->base_offset > read.offset) return {ReadResult::Outcome::damaged, {}, header->base_offset, {}};  // expired
            if (nodes_[i].damaged.contains({read.partition, base})) {
                if (bytes == 0) result = {ReadResult::Outcome::damaged, {}, header->end_offset(), {}};
                break;
            }
            bytes += batch.size();
            result.batches.push_back(SharedBytes::copy_of(batch));
        }
        if (bytes == 0 && result.outcome == ReadResult::Outcome::found) return {ReadResult::Outcome::damaged, {}, read.end, {}};
        return result;
    }
    void receive(Send send) {
        const auto id = response_correlation_id(send.header);
        REQUIRE(id);
        auto response = decode_response(send.header, asked_.at(*id));
        REQUIRE(response.ok());
        const bool is_new = answers_.emplace(*id, TestAnswer{send.to.id, std::move(*response), std::move(send.body), 0}).second;
        REQUIRE(is_new);
    }

    std::vector<Node> nodes_;
    std::deque<InFlight> network_;
    std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> busy_until_ms_;  // of links
    std::map<std::uint64_t, std::size_t> asked_;
    std::map<std::uint64_t, TestAnswer> answers_;
    std::uint64_t next_correlation_id_ = 1;
    bool wiped_founder = false;
};

}  // namespace sedge::node
