#include "node/gateway/mqtt/store/publish_queue.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/base/message.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kLargestSharedBatchBytes = 512U << 10;
constexpr std::uint64_t kStuckQueueMs = 1'000;

}  // namespace

PartitionQueue::PartitionQueue(EngineContext& context, LogTail& sessions, MappedTopic& topic, std::uint32_t partition,
                               const OnStranded& on_stranded)
    : context_(context),
      sessions_(sessions),
      topic_(topic),
      writer_(context.channel, PartitionIndex{partition}, ProducerId{context.random_number() | 1}, 0),
      on_stranded_(on_stranded) {}

bool PartitionQueue::has_capacity() const {
    return queued_bytes_ < kMaxPartitionQueuedBytes && context_.memory.queued_bytes < kMaxTotalQueuedBytes;
}

PublishTicket PartitionQueue::add(const RecordView& record, TaskNumber waiter, const OutcomeRef& after) {
    const std::size_t limit = std::min(topic_.max_batch_bytes(), kLargestSharedBatchBytes);
    if (batches_.empty() || batches_.back().builder.empty() ||
        batches_.back().size_bytes + batch_bytes_of(record) > limit) {
        batches_.emplace_back().begun_ms = context_.now_ms();
    }
    Batch& batch = batches_.back();
    const std::uint32_t position = batch.builder.count();
    batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
    const std::size_t added = batch.builder.size_bytes() - std::exchange(batch.size_bytes, batch.builder.size_bytes());
    queued_bytes_ += added;
    context_.memory.queued_bytes += added;
    if (after) batch.after = after;
    if (is_down_) {
        batch.stranded = position + 1;
        batch.relayed_at = batch.relayed_at.value_or(sessions_.position());
    }
    if (batch.runs.empty() || batch.runs.back().waiter != waiter) batch.runs.push_back({waiter, position});
    ++batch.runs.back().records;
    return {batch.outcome, position};
}

std::uint64_t PartitionQueue::take_number() {
    if (last_number_ == 0) last_number_ = context_.random_number() >> 2U;
    return ++last_number_;
}

void PartitionQueue::poll() {
    if (batches_.empty()) return;
    watch_for_outage();
    if (writer_.is_sending() || (!context_.is_layout_stored && topic_.name() != kRetainedTopic)) return;
    Batch& batch = batches_.front();
    // Close the batch also if it must wait: further records could keep it waiting for ever.
    if (!batch.builder.empty()) writer_.queue().push(batch.builder);
    if ((batch.after && !batch.after->is_done) || !context_.is_due(writer_.retry().due_ms()) || !knows_sessions())
        return;
    if (!ousted_.empty()) leave_out_ousted();
    if (writer_.queue().empty()) {
        finish(Reason::session_taken_over);
        context_.is_due(context_.now_ms() + 1);
        return;
    }
    if (batch.relayed_at) mark_relayed();
    batch.was_sent = true;
    // After a pause of the node, the queue thus looks for takeovers before the batch can be stored.
    RequestStamp stamp;
    stamp.expires_ms =
        context_.now_ms() + std::max(kBatchLifeMs, std::min(context_.now_ms() - batch.begun_ms, kLingerMs));
    writer_.send(
        topic_.name(), topic_.max_batch_bytes(), [this](const WriteOutcome& outcome) { on_outcome(outcome); }, stamp);
}

// A subscriber that has got a relayed message here may be at another node by now.
void PartitionQueue::mark_relayed() {
    Batch& batch = batches_.front();
    const std::string position = std::to_string(std::exchange(batch.relayed_at, {}).value_or(0));
    if (topic_.name() == kRetainedTopic) return;
    writer_.queue().drain([&](RecordView record) {
        if (MqttMessage(record).qos == QoS::at_most_once)
            record.headers.push_back({kRelayedHeader, as_bytes(position)});
        batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
    });
    writer_.queue().push(batch.builder);
}

void PartitionQueue::watch_for_outage() {
    if (is_down_ || (!is_disk_full_ && !context_.is_due(std::max(batches_.front().begun_ms, finished_ms_) + kOutageMs)))
        return;
    is_down_ = true;
    context_.tasks.wake_waiting();
    if (topic_.name() == kRetainedTopic) return;
    for (Batch& batch : batches_) {
        if (batch.builder.empty() && writer_.queue().empty()) continue;
        const Buffer bytes =
            batch.builder.empty() ? writer_.queue().front().bytes : BatchBuilder(batch.builder).finish();
        std::uint32_t count = 0;
        (void)for_each_record(bytes, [&](Offset /*offset*/, const RecordView& record) {
            // The batch may be stored and delivered, with only its acknowledgement lost.
            const bool may_be_delivered = batch.was_sent && record.timestamp_ms <= topic_.offered_until_ms();
            if (++count > batch.stranded && !may_be_delivered) on_stranded_(record);
            return true;
        });
        if (std::exchange(batch.stranded, count) == 0) batch.relayed_at = sessions_.position();
    }
}

bool PartitionQueue::is_stuck(std::uint64_t since_ms) const {
    return !batches_.empty() && context_.now_ms() >= std::max(batches_.front().begun_ms, since_ms) + kStuckQueueMs;
}

// The sessions that the sync fences call on_ousted() before the queues are polled again.
bool PartitionQueue::knows_sessions() {
    if ((!is_stuck(synced_ms_) && synced_ms_ >= context_.resumed_ms) || !sessions_.is_loaded()) return true;
    if (!sync_) {
        sync_ = sessions_.request_sync();
        sessions_.poll();
    }
    if (!sync_ || !sessions_.is_synced(*sync_)) return false;
    sync_.reset();
    synced_ms_ = context_.now_ms();
    return true;
}

void PartitionQueue::on_ousted(TaskNumber task) {
    if (!batches_.empty()) ousted_[task] = finished_ + batches_.size();
}

// If the batch may be stored already, what remains of it would be stored twice. That harms no retained message.
// A queue that moves keeps the records: their client may not repeat those of QoS 0.
void PartitionQueue::leave_out_ousted() {
    Batch& batch = batches_.front();
    const auto is_ousted = [this](const Run& run) { return !run.is_marked && ousted_.contains(run.waiter); };
    if (std::ranges::none_of(batch.runs, is_ousted)) return;
    const bool leaves_out = topic_.name() == kRetainedTopic ||
                            (is_stuck(0) && (!batch.was_sent || std::ranges::all_of(batch.runs, is_ousted)));
    if (leaves_out && batch.was_sent) writer_.restart();
    auto run = batch.runs.begin();
    std::uint32_t taken = 0;
    writer_.queue().drain([&](RecordView record) {
        while (taken == run->records) ++run, taken = 0;
        ++taken;
        if (is_ousted(*run) && leaves_out) return;
        if (is_ousted(*run)) record.headers.push_back({kLateHeader, as_bytes("1")});
        batch.builder.add(record.timestamp_ms, record.key, record.value, record.headers);
    });
    if (leaves_out) std::erase_if(batch.runs, is_ousted);
    for (Run& each : batch.runs) each.is_marked = each.is_marked || is_ousted(each);
    if (!batch.builder.empty()) writer_.queue().push(batch.builder);
}

void PartitionQueue::on_outcome(const WriteOutcome& outcome) {
    const Status& status = outcome.status;
    Batch& batch = batches_.front();
    is_disk_full_ = status.code == ErrorCode::disk_full;
    std::uint32_t left = outcome.records;
    for (auto run = batch.runs.begin(); left != 0; ++run) {
        const std::uint32_t settled = std::min(left, run->records);
        for (std::uint32_t i = 0; !status.ok() && i < settled; ++i)
            batch.outcome->rejected.push_back(run->position + i);
        run->position += settled;
        run->records -= settled;
        left -= settled;
    }
    if (!status.ok()) {
        const std::string action = "write to the topic '" + topic_.name() + "'";
        topic_.on_error(status.code);
        const bool has_lost_partition =
            status.code == ErrorCode::unknown_partition && writer_.partition().value >= topic_.partitions();
        if (outcome.records == 0 && !has_lost_partition)
            return context_.report_if_lasting(writer_.retry(), action, status);
        // The topic has changed since the batch was built.
        const MqttProblem problem = has_lost_partition ? MqttProblem::unavailable : MqttProblem::too_large;
        context_.environment.on_problem(problem, 0, "cannot " + action + ": " + status.message);
        if (has_lost_partition) return finish(Reason::implementation_specific_error);
    }
    if (writer_.queue().empty()) finish(Reason::success);
}

void PartitionQueue::finish(Reason reason) {
    const Batch& batch = batches_.front();
    batch.outcome->is_done = true;
    batch.outcome->reason = reason;
    if (reason != Reason::success) writer_.abandon();
    for (const Run& run : batch.runs) context_.tasks.wake(run.waiter);
    if (!has_capacity()) context_.tasks.wake_waiting();
    queued_bytes_ -= batch.size_bytes;
    context_.memory.queued_bytes -= batch.size_bytes;
    batches_.pop_front();
    ++finished_;
    finished_ms_ = context_.now_ms();
    is_down_ = false;
    std::erase_if(ousted_, [this](const auto& each) { return each.second <= finished_; });
    sync_.reset();
}

PartitionQueue& PublishQueues::queue_for(MappedTopic& topic, const RecordView& record) {
    const std::uint32_t partition = topic.partition_of(record);
    return queues_.try_emplace({topic.name(), partition}, context_, sessions_, topic, partition, on_stranded_)
        .first->second;
}

bool PublishQueues::empty() const {
    return std::ranges::all_of(queues_, [](const auto& each) { return each.second.empty(); });
}

bool PublishQueues::is_any_down() const {
    return std::ranges::any_of(queues_, [](const auto& each) { return each.second.is_down(); });
}

std::uint64_t PublishQueues::oldest_batch_ms() const {
    std::uint64_t oldest_ms = kNeverMs;
    for (const auto& [place, queue] : queues_) oldest_ms = std::min(oldest_ms, queue.oldest_batch_ms());
    return oldest_ms;
}

void PublishQueues::on_ousted(TaskNumber task) {
    for (auto& [place, queue] : queues_) queue.on_ousted(task);
}

void PublishQueues::poll() {
    for (auto& [place, queue] : queues_) queue.poll();
}

}  // namespace sedge::gateway::mqtt
