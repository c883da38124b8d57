#include "node/gateway/mqtt/store/publish_queue.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/base/message.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kLargestSharedBatchBytes = 512U << 10;

}  // namespace

PartitionQueue::PartitionQueue(EngineContext& context, MappedTopic& topic, std::uint32_t partition)
    : context_(context),
      topic_(topic),
      partition_{partition},
      producer_{context.random_number() | 1},
      call_(context.channel) {}

bool PartitionQueue::has_capacity() const {
    return queued_bytes_ < kMaxPartitionQueuedBytes && context_.memory.queued_bytes < kMaxTotalQueuedBytes;
}

const OutcomeRef& PartitionQueue::add(const RecordView& record, TaskNumber waiter, const OutcomeRef& after) {
    const std::size_t limit = std::min(topic_.max_batch_bytes(), kLargestSharedBatchBytes);
    if (batches_.empty() || !batches_.back().bytes.empty() ||
        batches_.back().size_bytes + batch_bytes_of(record) > limit) {
        batches_.emplace_back();
    }
    Batch& batch = batches_.back();
    batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
    const std::size_t added = batch.builder.size_bytes() - std::exchange(batch.size_bytes, batch.builder.size_bytes());
    queued_bytes_ += added;
    context_.memory.queued_bytes += added;
    ++batch.records;
    if (after) batch.after = after;
    if (batch.waiters.empty() || batch.waiters.back() != waiter) batch.waiters.push_back(waiter);
    return batch.shared_outcome;
}

void PartitionQueue::poll() {
    if (batches_.empty() || call_.is_pending()) return;
    Batch& batch = batches_.front();
    // Close the batch also if it must wait: further records could keep it waiting for ever.
    if (batch.bytes.empty()) {
        batch.builder.set_producer(producer_, epoch_, sequence_);
        batch.bytes = batch.builder.finish();
    }
    if ((batch.after && !batch.after->is_done) || !context_.is_due(retry_.due_ms())) return;
    ProduceRequest request;
    request.topic = topic_.name();
    request.partition = partition_;
    call_.start(
        request, [this](const Reply& reply) { on_reply(reply); }, batch.bytes);
}

void PartitionQueue::on_reply(const Reply& reply) {
    const ErrorResponse* error = reply.error();
    if (error == nullptr) {
        sequence_ = (sequence_ + batches_.front().records) % kSequenceModulus;
        return finish(Reason::success);
    }
    const ErrorCode code = error->status.code;
    const std::string action = "write to the topic '" + topic_.name() + "'";
    topic_.on_error(code);
    const bool has_lost_partition = code == ErrorCode::unknown_partition && partition_.value >= topic_.partitions();
    if (code == ErrorCode::record_too_large || has_lost_partition) {
        // The topic has changed since the batch was built.
        context_.environment.on_problem(MqttProblem::unavailable, 0, "cannot " + action + ": " + error->status.message);
        restart_sequence();
        return finish(Reason::implementation_specific_error);
    }
    if (code == ErrorCode::unknown_producer || code == ErrorCode::out_of_order_sequence ||
        code == ErrorCode::stale_producer_epoch) {
        restart_sequence();
    }
    context_.on_failure(retry_, action, error->status);
}

// A higher epoch starts at sequence 0, and fences late copies of earlier batches.
void PartitionQueue::restart_sequence() {
    sequence_ = 0;
    renumber_batch(batches_.front().bytes, ++epoch_, sequence_);
}

void PartitionQueue::finish(Reason reason) {
    const Batch& batch = batches_.front();
    *batch.outcome = {true, reason};
    for (const TaskNumber waiter : batch.waiters) context_.tasks.wake(waiter);
    if (!has_capacity()) context_.tasks.wake_waiting();
    queued_bytes_ -= batch.size_bytes;
    context_.memory.queued_bytes -= batch.size_bytes;
    batches_.pop_front();
    retry_.on_success();
}

PartitionQueue& PublishQueues::queue_for(MappedTopic& topic, const RecordView& record) {
    const std::uint32_t partition = topic.partition_of(record);
    return queues_.try_emplace({topic.name(), partition}, context_, topic, partition).first->second;
}

bool PublishQueues::empty() const {
    return std::ranges::all_of(queues_, [](const auto& each) { return each.second.empty(); });
}

void PublishQueues::poll() {
    for (auto& [place, queue] : queues_) queue.poll();
}

}  // namespace sedge::gateway::mqtt
