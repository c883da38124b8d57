#include "node/gateway/session/partition_writer.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway {

void PartitionWriter::send(std::string_view topic, std::size_t max_batch_bytes, OnOutcome on_outcome,
                           const RequestStamp& stamp) {
    Buffer batch = queue_.front().bytes;  // the node patches its copy in place
    renumber_batch(batch, epoch_, sequence_);
    ProduceRequest request;
    request.topic = topic;
    request.partition = partition_;
    auto handler = [this, max_batch_bytes, then = std::move(on_outcome)](const Reply& reply) {
        then(on_reply(reply, max_batch_bytes));
    };
    call_.start(request, std::move(handler), std::move(batch), stamp);
}

void PartitionWriter::restart() {
    ++epoch_;
    sequence_ = 0;
    may_be_stored_ = false;
}

void PartitionWriter::abandon() {
    if (!queue_.empty()) restart();
    while (!queue_.empty()) queue_.pop();
    retry_.on_success();
}

std::uint32_t PartitionWriter::pop() {
    const std::uint32_t records = queue_.front().records;
    queue_.pop();
    return records;
}

WriteOutcome PartitionWriter::on_reply(const Reply& reply, std::size_t max_batch_bytes) {
    WriteOutcome outcome{reply.status()};
    const ErrorCode code = outcome.status.code;
    if (is_fence_refusal(code)) {
        outcome.named = reply.error()->next_offset;
        restart();
        return outcome;
    }
    if (code == ErrorCode::ok) {
        outcome.records = pop();
        sequence_ = (sequence_ + outcome.records) % kSequenceModulus;
        may_be_stored_ = false;
    } else if (code == ErrorCode::record_too_large && queue_.front().records > 1) {
        queue_.split_front(std::min(max_batch_bytes, queue_.front().bytes.size() / 2));
    } else if (code == ErrorCode::record_too_large) {
        outcome.records = pop();
    } else if (code == ErrorCode::invalid_record) {
        outcome.records = queue_.drop_keyless_from_front();
    }
    if (outcome.records != 0 || code == ErrorCode::record_too_large) {
        // The node checks a batch before its sequence. If it has the old one, it would take the new one for a
        // duplicate.
        if (may_be_stored_) restart();
        retry_.on_success();
        return outcome;
    }
    // The topic was recreated, or the partition has lost or expired its record of this producer.
    if (code == ErrorCode::unknown_producer || code == ErrorCode::out_of_order_sequence ||
        code == ErrorCode::stale_producer_epoch)
        restart();
    may_be_stored_ = may_be_stored_ || is_maybe_done(code);
    retry_.on_failure(reply.now_ms, outcome.status.message);
    return outcome;
}

}  // namespace sedge::gateway
