#include "node/gateway/kafka/apis/transactional_batches.h"

#include <utility>

#include "schema/topics/partitioner.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstProduceWithAbortable = 11, kFirstProduceThatAdds = 12;

}  // namespace

void TransactionalBatches::add(NamedPartition partition, const BatchHeader& header) {
    if (!header.is_transactional) return;
    if (subjects_.empty()) {
        transaction_ = {call_.request().text("transactional_id"), header.producer_id, header.producer_epoch};
    } else if (call_.version() >= kFirstProduceThatAdds &&
               (header.producer_id != transaction_.producer_id || header.producer_epoch != transaction_.epoch)) {
        failure_ = {ErrorCode::bad_request, "the batches belong to several transactions"};
    }
    const std::uint32_t partition_hash = key_hash(as_bytes(partition.topic)) + partition.partition.value;
    const std::uint64_t subject = (std::uint64_t{partition_hash} << 32U | header.base_sequence) ^
                                  (header.producer_id.value + header.producer_epoch);
    subjects_[partition] = subject;
    call_.session().age.on_subject(subject);
    stamp_ = call_.session().age.stamp_producer();
}

// The coordinator's request has no stamp: all of a producer's connections send such requests, and its epoch fences
// them.
void TransactionalBatches::prepare(KafkaCall::Task then) {
    if (subjects_.empty() || call_.version() < kFirstProduceThatAdds || !failure_.ok()) return then();
    AddedPartitions& added = call_.session().added;
    if (added.producer != transaction_.producer_id || added.epoch != transaction_.epoch)
        added = {transaction_.producer_id, transaction_.epoch};
    for (const auto& [name, subject] : subjects_) {
        if (!added.partitions.contains({std::string(name.topic), name.partition}))
            transaction_.partitions.push_back(name);
    }
    if (transaction_.partitions.empty()) return then();
    call_.hold_back_successors(true);
    call_.send(transaction_, [this, &added, next = std::move(then)](const Reply& reply) {
        call_.hold_back_successors(false);
        failure_ = reply.status();
        // Clients would split the batch, but it is the transaction that is too large.
        if (failure_.code == ErrorCode::record_too_large) failure_.code = ErrorCode::transaction_aborted;
        if (failure_.ok()) {
            for (const NamedPartition& each : transaction_.partitions)
                added.partitions.emplace(each.topic, each.partition);
        }
        next();
    });
}

void TransactionalBatches::send(const ProduceManyRequest& request, const RequestChannel::Handler& handler,
                                Buffer body) {
    if (!failure_.ok()) return handler({call_.now_ms(), ErrorResponse{failure_, {}, {}, {}}, {}});
    call_.send_once(request, handler, std::move(body), stamp_);
}

KafkaError TransactionalBatches::on_failure(NamedPartition partition, ErrorCode code) {
    if (code == ErrorCode::transaction_aborted && call_.version() >= kFirstProduceWithAbortable)
        return KafkaError::transaction_abortable;
    if (code == ErrorCode::unknown_transaction) return KafkaError::invalid_producer_id_mapping;
    if (code != ErrorCode::transaction_pending) return produce_error(code);
    if (const auto subject = subjects_.find(partition); subject != subjects_.end())
        call_.session().age.on_rejected(subject->second, call_.now_ms());
    // Kafka uses this code too, when a batch must be repeated because of its transaction.
    return KafkaError::not_enough_replicas;
}

}  // namespace sedge::gateway::kafka
