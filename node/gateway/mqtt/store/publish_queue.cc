#include "node/gateway/mqtt/store/publish_queue.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/base/message.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kLargestSharedBatchBytes = 512U << 10;
constexpr std::uint64_t kStuckQueueMs = 1'000;

}  // namespace

PartitionQueue::PartitionQueue(EngineContext& context, LogTail& sessions, MappedTopic& topic, std::uint32_t partition)
    : context_(context),
      sessions_(sessions),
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
        batches_.emplace_back().begun_ms = context_.now_ms();
    }
    Batch& batch = batches_.back();
    batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
    const std::size_t added = batch.builder.size_bytes() - std::exchange(batch.size_bytes, batch.builder.size_bytes());
    queued_bytes_ += added;
    context_.memory.queued_bytes += added;
    ++batch.records;
    if (after) batch.after = after;
    if (batch.runs.empty() || batch.runs.back().waiter != waiter) batch.runs.push_back({waiter, 0});
    ++batch.runs.back().records;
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
    if ((batch.after && !batch.after->is_done) || !context_.is_due(retry_.due_ms()) || !knows_sessions()) return;
    if (!ousted_.empty()) leave_out_ousted();
    if (batch.records == 0) {
        finish(Reason::session_taken_over);
        context_.is_due(context_.now_ms() + 1);
        return;
    }
    batch.was_sent = true;
    ProduceRequest request;
    request.topic = topic_.name();
    request.partition = partition_;
    call_.start(
        request, [this](const Reply& reply) { on_reply(reply); }, batch.bytes);
}

bool PartitionQueue::is_stuck(std::uint64_t since_ms) const {
    return !batches_.empty() && context_.now_ms() >= std::max(batches_.front().begun_ms, since_ms) + kStuckQueueMs;
}

// The sessions that the sync fences call on_ousted() before the queues are polled again.
bool PartitionQueue::knows_sessions() {
    if (!is_stuck(synced_ms_) || !sessions_.is_loaded()) return true;
    if (!sync_) {
        sync_ = sessions_.request_sync();
        sessions_.poll();
    }
    if (!sync_ || !sessions_.is_synced(*sync_)) return false;
    sync_.reset();
    synced_ms_ = context_.now_ms();
    return true;
}

// A queue that moves keeps the records: its client may not repeat those of QoS 0.
void PartitionQueue::on_ousted(TaskNumber task) {
    if (is_stuck(0)) ousted_.insert(task);
}

// If the batch may be stored already, what remains of it would be stored twice. That harms no retained message.
void PartitionQueue::leave_out_ousted() {
    Batch& batch = batches_.front();
    const auto is_ousted = [this](const Run& run) { return ousted_.contains(run.waiter); };
    const bool may_repeat = !batch.was_sent || topic_.name() == kRetainedTopic;
    if (may_repeat ? std::ranges::none_of(batch.runs, is_ousted) : !std::ranges::all_of(batch.runs, is_ousted)) return;
    if (batch.was_sent) restart_sequence();
    auto run = batch.runs.begin();
    std::uint32_t taken = 0;
    (void)for_each_record(batch.bytes, [&](Offset, const RecordView& record) {
        if (!is_ousted(*run)) batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        if (++taken == run->records) ++run, taken = 0;
        return true;
    });
    std::erase_if(batch.runs, is_ousted);
    batch.records = batch.builder.count();
    batch.builder.set_producer(producer_, epoch_, sequence_);
    if (batch.records > 0) batch.bytes = batch.builder.finish();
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
    for (const Run& run : batch.runs) context_.tasks.wake(run.waiter);
    if (!has_capacity()) context_.tasks.wake_waiting();
    queued_bytes_ -= batch.size_bytes;
    context_.memory.queued_bytes -= batch.size_bytes;
    batches_.pop_front();
    if (batches_.empty()) ousted_.clear();
    sync_.reset();
    retry_.on_success();
}

PartitionQueue& PublishQueues::queue_for(MappedTopic& topic, const RecordView& record) {
    const std::uint32_t partition = topic.partition_of(record);
    return queues_.try_emplace({topic.name(), partition}, context_, sessions_, topic, partition).first->second;
}

bool PublishQueues::empty() const {
    return std::ranges::all_of(queues_, [](const auto& each) { return each.second.empty(); });
}

void PublishQueues::on_ousted(TaskNumber task) {
    for (auto& [place, queue] : queues_) queue.on_ousted(task);
}

void PublishQueues::poll() {
    for (auto& [place, queue] : queues_) queue.poll();
}

}  // namespace sedge::gateway::mqtt
