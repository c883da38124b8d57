#include "tests/sim/far/kafka_logs.h"

#include <algorithm>

#include "node/gateway/kafka/codec/batches.h"

namespace sedge::sim {

Offset KafkaLogs::Partition::stable_end() const {
    const auto open = std::ranges::find(batches, Outcome::open, &Batch::outcome);
    return open == batches.end() ? end() : open->header.base_offset;
}

KafkaLogs::Partition* KafkaLogs::find(const Place& place) {
    const auto topic = topics_.find(place.first);
    return topic == topics_.end() || place.second < 0 || place.second >= std::ssize(topic->second)
               ? nullptr
               : &topic->second[static_cast<std::size_t>(place.second)];
}

KafkaLogs::Error KafkaLogs::init(const std::string& name, std::uint64_t timeout_ms, Session& session) {
    session = {next_producer_++, 0};
    if (name.empty()) return Error::none;
    Transaction& transaction = transactions_.try_emplace(name, Transaction{session}).first->second;
    if (transaction.is_open && !transaction.is_ending) {
        time_.mark("fenced transactions");
        ++transaction.session.epoch;
        begin_to_end(transaction, false);
    }
    if (transaction.is_ending && bug_ != FarBug::unstable_cursor) return Error::concurrent_transactions;
    ++transaction.session.epoch;
    transaction.timeout_ms = timeout_ms;
    session = transaction.session;
    return Error::none;
}

KafkaLogs::Error KafkaLogs::check(const std::string& name, const Session& session) {
    const auto found = transactions_.find(name);
    if (found == transactions_.end() || found->second.session.producer != session.producer)
        return Error::invalid_producer_id_mapping;
    if (found->second.session.epoch != session.epoch && bug_ != FarBug::no_fencing) return Error::producer_fenced;
    return found->second.is_ending ? Error::concurrent_transactions : Error::none;
}

KafkaLogs::Error KafkaLogs::enlist(const std::string& name, const Session& session, const std::optional<Place>& place) {
    if (const Error error = check(name, session); error != Error::none) return error;
    if (place && find(*place) == nullptr) return Error::unknown_topic_or_partition;
    Transaction& transaction = transactions_.at(name);
    if (place) transaction.places.insert(*place);
    if (std::exchange(transaction.is_open, true)) return Error::none;
    time_.later(transaction.timeout_ms * 1'000, [this, &transaction, number = ++transaction.number] {
        if (transaction.number != number || !transaction.is_open || transaction.is_ending) return;
        time_.mark("transactions that time out");
        ++transaction.session.epoch;
        begin_to_end(transaction, false);
    });
    return Error::none;
}

KafkaLogs::Error KafkaLogs::append(const std::string& name, const Place& place, BatchHeader header, ByteView body) {
    Partition& partition = *find(place);
    if (header.is_transactional) {
        const Error error = check(name, {gateway::kafka::to_kafka_producer(header.producer_id), header.producer_epoch});
        if (error != Error::none) return Error::invalid_producer_epoch;
        if (!transactions_.at(name).places.contains(place)) return Error::invalid_txn_state;
    }
    if (header.producer_id != ProducerId{}) {
        // As in Kafka, a producer that the partition does not know may begin at any sequence.
        auto& [epoch, next] =
            partition.sequences.try_emplace(header.producer_id, header.producer_epoch, header.base_sequence)
                .first->second;
        if (header.base_sequence != (header.producer_epoch == epoch ? next : 0) && bug_ != FarBug::no_fencing)
            return Error::out_of_order_sequence_number;
        epoch = header.producer_epoch;
        next = header.base_sequence + header.count;
    }
    header.base_offset = partition.end();
    header.epoch = Epoch{partition.epoch};
    partition.batches.push_back(
        {header, {body.begin(), body.end()}, header.is_transactional ? Outcome::open : Outcome::committed});
    return Error::none;
}

KafkaLogs::Error KafkaLogs::commit_offset(const std::string& name, const Session& session, const std::string& group,
                                          std::string metadata) {
    if (const Error error = check(name, session); error != Error::none) return error;
    if (!transactions_.at(name).is_open) return Error::invalid_txn_state;
    (bug_ == FarBug::cursor_apart ? offsets_ : transactions_.at(name).offsets)[group] = std::move(metadata);
    return Error::none;
}

KafkaLogs::Error KafkaLogs::end(const std::string& name, const Session& session, bool commits) {
    if (const Error error = check(name, session); error != Error::none) return error;
    if (!transactions_.at(name).is_open) return Error::invalid_txn_state;
    begin_to_end(transactions_.at(name), commits);
    return Error::none;
}

// As in Kafka, the markers follow the response.
void KafkaLogs::begin_to_end(Transaction& transaction, bool commits) {
    transaction.is_ending = true;
    time_.later(time_.random.magnitude(500, 600'000), [this, &transaction, commits] {
        const ProducerId producer = gateway::kafka::to_native_producer(transaction.session.producer);
        for (const Place& place : std::exchange(transaction.places, {})) {
            Partition& partition = *find(place);
            for (Batch& each : partition.batches) {
                if (each.outcome == Outcome::open && each.header.producer_id == producer)
                    each.outcome = commits ? Outcome::committed : Outcome::aborted;
            }
            partition.batches.push_back({{.base_offset = partition.end(),
                                          .epoch = Epoch{partition.epoch},
                                          .count = 1,
                                          .producer_id = producer,
                                          .marker = commits ? Marker::commit : Marker::abort,
                                          .is_transactional = true}});
        }
        for (auto& [group, metadata] : std::exchange(transaction.offsets, {})) {
            if (commits) offsets_[group] = std::move(metadata);
        }
        transaction.is_open = transaction.is_ending = false;
    });
}

KafkaLogs::Error KafkaLogs::offset_of(const std::string& group, std::string& metadata) {
    metadata = offsets_[group];
    const bool is_pending =
        std::ranges::any_of(transactions_, [&](const auto& each) { return each.second.offsets.contains(group); });
    return is_pending && bug_ != FarBug::unstable_cursor ? Error::unstable_offset_commit : Error::none;
}

bool KafkaLogs::has_open_transaction() const {
    return std::ranges::any_of(transactions_, [](const auto& each) { return each.second.is_open; });
}

}  // namespace sedge::sim
