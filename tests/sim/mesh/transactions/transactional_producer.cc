#include "tests/sim/mesh/transactions/transactional_producer.h"

#include "schema/record_batch.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

void TransactionalProducer::ask(std::uint64_t now_us) {
    if (is_idle()) {
        next_us_ = UINT64_MAX;
        return;
    }
    switch (step_) {
        case Step::init: return init(now_us);
        case Step::prepare: return prepare(now_us);
        case Step::add:
            return send(now_us, AddToTransactionRequest{
                                    id_, producer_.producer_id, producer_.epoch, partitions(), {offsets()}});
        case Step::produce: return produce(now_us);
        case Step::commit:
        case Step::abort: return end(now_us);
    }
}

void TransactionalProducer::on_silence(std::uint64_t now_us) {
    has_doubts_ = true;
    MeshClient::on_silence(now_us);
}

void TransactionalProducer::on_response(std::uint64_t now_us, const Response& response) {
    if (step_ == Step::prepare) return on_prepared(now_us, response);
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) return on_error(now_us, failure->status);
    if (const auto* stored = std::get_if<ProduceResponse>(&response.body)) return on_stored(now_us, *stored);
    const auto& next = std::get<TransactionResponse>(response.body);
    if (step_ == Step::init) return on_init(now_us, next);
    if (step_ != Step::add) return on_ended(now_us, next);
    step_ = Step::produce;
    again_in(now_us, 100);
}

void TransactionalProducer::on_error(std::uint64_t now_us, const Status& status) {
    if (status.code == ErrorCode::fenced) {
        world_.mark("producers fenced");
        return restart(now_us, random_.magnitude(200'000, 4'000'000));
    }
    const bool is_over =
        status.code == ErrorCode::transaction_aborted || status.code == ErrorCode::stale_producer_epoch;
    if (is_over && step_ != Step::abort) {
        ledger_.on_outcome(number_, false, "its producer was told that it is aborted");
        if (status.message.find("time-out") != std::string::npos) world_.mark("transactions timed out");
        has_doubts_ = has_doubts_ || step_ == Step::produce;
        step_ = Step::abort;
        return again_in(now_us, 1'000);
    }
    has_doubts_ = has_doubts_ || is_maybe_done(status.code);
    if (status.code == ErrorCode::transaction_pending) world_.mark("transactions waited for markers");
    // It may give up on a batch, which may be stored all the same, even after the abort.
    if (step_ == Step::produce && random_.one_in(10)) {
        has_doubts_ = true;
        step_ = Step::abort;
    }
    retry(now_us, status);
}

void TransactionalProducer::restart(std::uint64_t now_us, std::uint64_t delay_us) {
    step_ = Step::init;
    producer_ = {};
    nonce_ = number_ = 0;
    on_restart();
    again_in(now_us, delay_us);
}

// --- Between transactions ---

void TransactionalProducer::init(std::uint64_t now_us) {
    if (nonce_ == 0) {
        nonce_ = random_.next() | 1;
        init_sent_ = ledger_.now();
    }
    const auto timeout_ms = static_cast<std::uint32_t>(500 + nonce_ % 2'000);
    send(now_us,
         InitTransactionsRequest{id_, nonce_, timeout_ms, keeps_epoch_, producer_.producer_id, producer_.epoch});
}

void TransactionalProducer::on_init(std::uint64_t now_us, const TransactionResponse& response) {
    // A producer that only asks for its next epoch stays the same holder.
    if (producer_.producer_id == ProducerId{}) {
        ledger_.on_init(id_, init_sent_);
        held_since_ = ledger_.now();
    }
    producer_ = response;
    sequences_.clear();
    nonce_ = 0;
    has_doubts_ = false;
    step_ = Step::prepare;
    again_in(now_us, 1'000);
}

void TransactionalProducer::prepare(std::uint64_t now_us) {
    if (knows_offset_) return begin(now_us, kInputTopic, std::nullopt);
    known_commit_ = ledger_.last_committed(id_);
    send(now_us, DescribeGroupRequest{id_});
}

void TransactionalProducer::on_prepared(std::uint64_t now_us, const Response& response) {
    const auto* failure = std::get_if<ErrorResponse>(&response.body);
    if (failure != nullptr && failure->status.code != ErrorCode::unknown_group) return retry(now_us, failure->status);
    const auto* group = std::get_if<DescribeGroupResponse>(&response.body);
    ledger_.on_own_offset(id_, group == nullptr || group->offsets.empty() ? 0 : group->offsets[0].offset.value,
                          known_commit_);
    knows_offset_ = true;
    again_in(now_us, 1'000);
}

TransactionOffsets TransactionalProducer::offsets() const {
    return {id_, {}, 0, {{kInputTopic, PartitionIndex{0}, Offset{number_}}}};
}

// --- A transaction ---

void TransactionalProducer::begin(std::uint64_t now_us, std::string_view topic,
                                  std::optional<TransactionLedger::Input> input) {
    number_ = ledger_.begin(id_, held_since_, std::move(input));
    places_.clear();
    for (std::uint64_t batches = random_.between(1, 3); batches > 0; --batches) {
        places_.emplace_back(topic, static_cast<std::uint32_t>(random_.below(kTransactionPartitions)));
    }
    stored_ = 0;
    batch_.clear();
    step_ = keeps_epoch_ ? Step::add : Step::produce;
    again_in(now_us, 100);
}

// Names a partition once for each of its batches.
std::vector<NamedPartition> TransactionalProducer::partitions() const {
    std::vector<NamedPartition> named;
    named.reserve(places_.size());
    for (const auto& [topic, partition] : places_) named.push_back({topic, PartitionIndex{partition}});
    return named;
}

void TransactionalProducer::produce(std::uint64_t now_us) {
    const Place& place = places_[stored_];
    if (batch_.empty()) {
        BatchBuilder builder;
        builder.set_producer(producer_.producer_id, producer_.epoch, sequences_[place]);
        builder.set_transactional();
        labels_.clear();
        // The first record has a key of its own, so that it reveals the outcome in a compacted topic too.
        for (std::uint64_t records = random_.between(1, 3); records > 0; --records) {
            const bool shares_key = !labels_.empty() && random_.one_in(2);
            const std::string& label = labels_.emplace_back(ledger_.add_record(number_, shares_key));
            builder.add(1'000, as_bytes(shares_key ? std::string_view("shared") : label), as_bytes(label));
        }
        batch_ = builder.finish();
    }
    ProduceRequest request;
    request.topic = place.first;
    request.partition = PartitionIndex{place.second};
    send(now_us, request, batch_);
}

void TransactionalProducer::on_stored(std::uint64_t now_us, const ProduceResponse& response) {
    const Place& place = places_[stored_++];
    for (std::size_t i = 0; i < labels_.size(); ++i) ledger_.on_stored(place, response.offset.value + i, labels_[i]);
    sequences_[place] += static_cast<std::uint32_t>(labels_.size());
    batch_.clear();
    if (random_.one_in(50)) {
        world_.mark("transactions abandoned");
        return restart(now_us, random_.magnitude(10'000, 3'000'000));
    }
    if (stored_ == places_.size()) step_ = random_.one_in(5) ? Step::abort : Step::commit;
    again_in(now_us, random_.one_in(20) ? random_.magnitude(100'000, 3'500'000) : random_.magnitude(100, 10'000));
}

void TransactionalProducer::end(std::uint64_t now_us) {
    EndTransactionRequest request{id_, producer_.producer_id, producer_.epoch, step_ == Step::commit};
    if (!keeps_epoch_) request.partitions = partitions();
    if (!keeps_epoch_ && request.commit) request.groups.push_back(offsets());
    request.wait = random_.one_in(8);
    if (request.commit && ledger_.on_commit_sent(number_)) world_.mark("zombies tried to commit");
    world_.note(name_ + (request.commit ? " commits " : " aborts ") + std::to_string(number_) + " in epoch " +
                std::to_string(producer_.epoch));
    send(now_us, request);
}

void TransactionalProducer::on_ended(std::uint64_t now_us, const TransactionResponse& response) {
    const bool is_commit = step_ == Step::commit;
    ledger_.on_outcome(number_, is_commit, is_commit ? "its commit was acknowledged" : "its abort was acknowledged");
    world_.mark(!is_commit     ? "transactions aborted"
                : keeps_epoch_ ? "commits in a kept epoch"
                               : "transactions committed");
    require(keeps_epoch_ == (response.epoch == producer_.epoch), "a producer is given the wrong epoch");
    if (!keeps_epoch_) sequences_.clear();
    producer_ = response;
    number_ = 0;
    step_ = keeps_epoch_ && has_doubts_ ? Step::init : Step::prepare;
    again_in(now_us, random_.one_in(3) ? 100 : random_.magnitude(20'000, 500'000));
}

}  // namespace sedge::sim
