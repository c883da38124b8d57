#include "node/gateway/far_systems/kafka/kafka_producer.h"

#include <algorithm>
#include <array>

#include "node/gateway/kafka/codec/batches.h"

namespace sedge::gateway::link {
namespace {

// The broker gives up waiting for its replicas before the link takes the silence for a dead line.
constexpr std::int64_t kProduceTimeoutMs = 10'000;
constexpr std::size_t kPartitionFramingBytes = 400;

bool means_no_transactions(KafkaError error) {
    return error == KafkaError::unsupported_version || error == KafkaError::unsupported_for_message_format ||
           error == KafkaError::invalid_request || error == KafkaError::policy_violation;
}

}  // namespace

std::pair<KafkaError, std::string> first_partition_error(const KafkaFields& response) {
    std::pair<KafkaError, std::string> first{KafkaError::none, ""};
    for (const KafkaFields& topic : response.items("topics")) {
        for (const KafkaFields& partition : topic.items("partitions")) {
            const bool is_open = first.first == KafkaError::none || first.first == KafkaError::operation_not_attempted;
            if (is_open && error_in(partition) != KafkaError::none)
                first = {error_in(partition), std::string(topic.text("name"))};
        }
    }
    return first;
}

// --- The session ---

void KafkaProducer::sign_on(std::uint64_t timeout_ms, Done done) {
    if (!is_transactional()) return open_plain(std::move(done));
    const auto granted = std::make_shared<std::pair<std::int64_t, std::int64_t>>();
    const auto write = [name = transactional_id_, timeout_ms](KafkaWriter& out) {
        out.text("transactional_id", name);
        out.count("timeout_ms", timeout_ms);
    };
    const auto read = [granted](const KafkaFields& response) {
        *granted = {response.number("producer"), response.number("epoch")};
        return error_in(response);
    };
    client_.ask(
        {own_coordinator(), ApiKey::init_producer_id, write, read, while_alive([this, granted, done](KafkaError error) {
             if (means_no_transactions(error)) return open_plain(done);
             std::tie(id_, epoch_) = *granted;
             done(far_status(error, subject()));
         })});
}

void KafkaProducer::open_plain(Done done) {
    transactional_id_.clear();
    if (!client_.speaks(ApiKey::init_producer_id)) return done({});
    client_.start(-1, {ApiKey::init_producer_id, [](KafkaWriter& out) { out.number("timeout_ms", INT32_MAX); },
                       while_alive([this, done = std::move(done)](const KafkaFields& response) {
                           if (error_in(response) == KafkaError::none)
                               std::tie(id_, epoch_) = std::pair(response.number("producer"), response.number("epoch"));
                           done({});
                       })});
}

// --- Transactions ---

std::function<void(KafkaWriter&)> KafkaProducer::identity() const {
    return [name = transactional_id_, id = id_, epoch = epoch_](KafkaWriter& out) {
        out.text("transactional_id", name);
        out.number("producer", id);
        out.number("epoch", epoch);
    };
}

void KafkaProducer::add_partitions(const std::set<FarPartition>& partitions,
                                   std::function<void(const Status&, const std::string&)> done) {
    std::map<std::string, std::vector<PartitionIndex>> topics;
    for (const auto& [topic, index] : partitions) topics[topic].push_back(index);
    const auto write = [begin = identity(), topics](KafkaWriter& out) {
        begin(out);
        out.array("topics", topics, [](KafkaWriter& topic, const auto& each) {
            topic.text("name", each.first);
            topic.array("partitions", each.second,
                        [](KafkaWriter& partition, PartitionIndex index) { partition.number("index", index.value); });
        });
    };
    const auto culprit = std::make_shared<std::string>();
    const auto read = [culprit, topics](const KafkaFields& response) {
        auto [error, topic] = first_partition_error(response);
        const bool is_about_topic =
            error == KafkaError::topic_authorization_failed || error == KafkaError::unknown_topic_or_partition;
        *culprit = is_about_topic && topics.contains(topic) ? std::move(topic) : "";
        return error;
    };
    client_.ask({own_coordinator(), ApiKey::add_partitions_to_txn, write, read,
                 while_alive([this, culprit, done = std::move(done)](KafkaError error) {
                     done(far_status(error, culprit->empty() ? subject() : topic_subject(*culprit)), *culprit);
                 })});
}

void KafkaProducer::add_group(const std::string& group, Done done) {
    const auto write = [begin = identity(), group](KafkaWriter& out) {
        begin(out);
        out.text("group", group);
    };
    client_.ask({own_coordinator(), ApiKey::add_offsets_to_txn, write, error_in,
                 while_alive([this, group, done = std::move(done)](KafkaError error) {
                     done(far_status(
                         error, error == KafkaError::group_authorization_failed ? "group '" + group + "'" : subject()));
                 })});
}

void KafkaProducer::commit_book(const std::string& group, const FarPiece& piece, Done done) {
    const auto write = [name = transactional_id_, id = id_, epoch = epoch_, group, target = piece.target,
                        next = piece.step.to.next, text = piece.book.text()](KafkaWriter& out) {
        out.text("transactional_id", name);
        out.text("group", group);
        out.number("producer", id);
        out.number("epoch", epoch);
        out.array("topics", std::array{target}, [&](KafkaWriter& topic, const std::string& topic_name) {
            topic.text("name", topic_name);
            topic.array("partitions", std::array{next}, [&](KafkaWriter& partition, Offset offset) {
                partition.count("offset", offset.value);
                partition.text("metadata", text);
            });
        });
    };
    const auto read = [](const KafkaFields& response) { return first_partition_error(response).first; };
    client_.ask({{Coordinator::Kind::group, group},
                 ApiKey::txn_offset_commit,
                 write,
                 read,
                 while_alive([group, target = piece.target, done = std::move(done)](KafkaError error) {
                     const bool is_about_topic = error == KafkaError::topic_authorization_failed ||
                                                 error == KafkaError::unknown_topic_or_partition;
                     done(far_status(error, is_about_topic ? topic_subject(target) : "group '" + group + "'"));
                 })});
}

void KafkaProducer::commit(Done done) {
    const auto write = [begin = identity()](KafkaWriter& out) {
        begin(out);
        out.number("commit", 1);
    };
    client_.ask(
        {own_coordinator(), ApiKey::end_txn, write, error_in,
         while_alive([this, done = std::move(done)](KafkaError error) { done(far_status(error, subject())); })});
}

// --- Records ---

// A request has one batch of a partition at most, and a broker serves the requests of a connection in their order.
void KafkaProducer::ship(const std::vector<Shipment>& shipments, std::size_t max_request_bytes,
                         const OnShipped& on_shipped) {
    std::map<BrokerId, std::pair<Load, std::size_t>> open;
    for (const Shipment& each : shipments) {
        const std::string& topic = each.parcel->piece->target;
        const BrokerId leader = client_.topic(topic).partitions.at(each.batch->partition.value).leader;
        if (holds_back(each)) continue;
        auto& [load, bytes] = open[leader];
        const std::size_t added = each.batch->body.size() + kPartitionFramingBytes;
        const bool has_partition = load.contains(topic) && load[topic].contains(each.batch->partition);
        if (has_partition || (!load.empty() && bytes + added > max_request_bytes)) {
            send(leader, std::exchange(load, {}), on_shipped);
            bytes = 0;
        }
        load[topic][each.batch->partition] = each;
        bytes += added;
    }
    for (const auto& [leader, last] : open) send(leader, last.first, on_shipped);
}

// A broker takes any sequence from a producer that a partition does not know. Without a transaction, a batch could
// then overtake a refused one for good.
bool KafkaProducer::holds_back(const Shipment& shipment) {
    const FarPartition partition{shipment.parcel->piece->target, shipment.batch->partition};
    if (is_transactional() || sequenced_.contains(partition)) return false;
    const auto [held, is_first] = held_.try_emplace(partition);
    if (!is_first) held->second.push_back(shipment);
    return !is_first;
}

void KafkaProducer::release(BrokerId leader, const FarPartition& partition, const OnShipped& on_shipped) {
    auto held = held_.extract(partition);
    if (held.empty()) return;
    if (id_ >= 0) sequenced_.insert(partition);
    for (const Shipment& each : held.mapped()) {
        if (!holds_back(each)) send(leader, {{partition.first, {{partition.second, each}}}}, on_shipped);
    }
}

void KafkaProducer::send(BrokerId leader, const Load& load, const OnShipped& on_shipped) {
    std::map<std::string, std::map<PartitionIndex, Buffer>> batches;
    for (const auto& [topic, partitions] : load) {
        for (const auto& [index, shipment] : partitions) {
            BatchHeader header = shipment.batch->header;
            std::uint32_t& sequence = sequences_[{topic, index}];
            header.producer_id = kafka::to_native_producer(id_);
            header.producer_epoch = static_cast<std::uint32_t>(epoch_);
            header.base_sequence = std::exchange(sequence, (sequence + header.count) % kSequenceModulus);
            header.is_transactional = is_transactional();
            batches[topic][index] = kafka::make_kafka_batch(header, shipment.batch->body);
        }
    }
    auto write = [name = transactional_id_, batches = std::move(batches)](KafkaWriter& out) {
        out.text("transactional_id", name);
        out.number("acks", -1);
        out.number("timeout_ms", kProduceTimeoutMs);
        out.array("topics", batches, [](KafkaWriter& topic, const auto& each) {
            topic.text("name", each.first);
            topic.array("partitions", each.second, [](KafkaWriter& partition, const auto& batch) {
                partition.number("index", batch.first.value);
                partition.bytes("records", batch.second);
            });
        });
    };
    const auto on_response = [this, alive = std::weak_ptr(life_), leader, load,
                              on_shipped](const KafkaFields& response) {
        std::map<std::pair<std::string_view, std::int64_t>, KafkaFields> results;
        for (const KafkaFields& topic : response.items("topics")) {
            for (const KafkaFields& partition : topic.items("partitions"))
                results[{topic.text("name"), partition.number("index")}] = partition;
        }
        for (const auto& [topic, partitions] : load) {
            for (const auto& [index, shipment] : partitions) {
                const auto result = results.find({topic, index.value});
                std::vector<std::int64_t> faulty;
                for (const KafkaFields& each :
                     result == results.end() ? std::vector<KafkaFields>() : result->second.items("record_errors"))
                    faulty.push_back(each.number("index"));
                if (alive.expired()) return;
                const KafkaError error =
                    result == results.end() ? KafkaError::unknown_server_error : error_in(result->second);
                if (error == KafkaError::none) release(leader, {topic, index}, on_shipped);
                on_shipped(shipment, error, error == KafkaError::none ? result->second.number("offset") : -1, faulty);
            }
        }
    };
    client_.start(leader, {ApiKey::produce, std::move(write), on_response, kProduceTimeoutMs});
}

}  // namespace sedge::gateway::link
