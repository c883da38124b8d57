#include "node/gateway/session/producer_session.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "schema/topics/partitioner.h"

namespace sedge::gateway {
namespace {

// Larger batches are no faster, and delay the node's other clients.
constexpr std::size_t kLargestProducedBatchBytes = 1U << 20;
// While records flow, a change of the topic's settings is noticed after this time.
constexpr std::uint64_t kLayoutMaxAgeMs = 30'000;

}  // namespace

ProducerSession::ProducerSession(RequestChannel& channel, Options options)
    : channel_(channel),
      options_(std::move(options)),
      lookup_(channel, options_.topic,
              [this](std::uint64_t now_ms, const TopicLayout& layout) { on_layout(now_ms, layout); }),
      keyless_partition_(static_cast<std::size_t>(options_.producer_id.value)) {}

// --- Queueing ---

// Only the node can apply the topic's own limit, which may have changed since the last lookup.
void ProducerSession::add(const RecordView& record) {
    assert(has_capacity());
    if (kBatchHeaderBytes + BatchQueue::packed_bytes(record) > limits::kMaxBatchBytes) {
        return count_oversized("no topic takes batches of more than " + std::to_string(limits::kMaxBatchBytes) +
                               " bytes, header included");
    }
    ++counters_.queued_records;
    enqueue(record);
}

void ProducerSession::enqueue(const RecordView& record) {
    const std::size_t index = record.key ? partition_of_key(*record.key, layout_.partitions).value : keyless_partition_;
    BatchQueue& queue = partitions_[index].queue;
    if (queue.empty()) next_send_ms_ = 0;
    queued_bytes_ -= queue.size_bytes();
    const bool has_filled_batch = queue.add(record, std::min(layout_.max_batch_bytes, kLargestProducedBatchBytes));
    queued_bytes_ += queue.size_bytes();
    if (has_filled_batch && index == keyless_partition_) advance_keyless_partition();
}

// Records without a key fill one batch at a time, and avoid partitions that are failing.
void ProducerSession::advance_keyless_partition() {
    for (std::size_t tried = 0; tried < partitions_.size(); ++tried) {
        keyless_partition_ = (keyless_partition_ + 1) % partitions_.size();
        if (!partitions_[keyless_partition_].retry.stall()) return;
    }
}

void ProducerSession::on_layout(std::uint64_t now_ms, const TopicLayout& layout) {
    std::deque<Partition> of_deleted_topic;
    if (layout.id != layout_.id) {
        // A batch in flight may reach the new topic. Its response decides whether its records remain queued.
        is_awaiting_responses_ = has_batch_in_flight();
        if (is_awaiting_responses_) return;
        of_deleted_topic.swap(partitions_);
        queued_bytes_ = 0;
    }
    layout_ = layout;
    layout_ms_ = now_ms;
    ++last_epoch_;
    for (auto index = static_cast<std::uint32_t>(partitions_.size()); index < layout.partitions; ++index) {
        partitions_.emplace_back(channel_, PartitionIndex{index}, options_.producer_id, last_epoch_);
    }
    keyless_partition_ %= partitions_.size();
    for (Partition& each : of_deleted_topic) each.queue.drain([this](const RecordView& record) { enqueue(record); });
    next_send_ms_ = send_due_batches(now_ms, true);
}

// --- Sending ---

bool ProducerSession::has_batch_in_flight() const {
    return std::ranges::any_of(partitions_, [](const Partition& each) { return each.call.is_pending(); });
}

std::uint64_t ProducerSession::poll(std::uint64_t now_ms) {
    if (is_awaiting_responses_) {
        if (has_batch_in_flight()) return kNeverMs;
        is_awaiting_responses_ = false;
        next_send_ms_ = kNeverMs;
        lookup_.refresh();
    } else if (now_ms >= next_send_ms_) {
        next_send_ms_ = send_due_batches(now_ms, false);
    }
    return std::min(next_send_ms_, lookup_.poll(now_ms));
}

std::uint64_t ProducerSession::send_due_batches(std::uint64_t now_ms, bool is_topic_confirmed) {
    std::uint64_t next_ms = kNeverMs;
    for (Partition& partition : partitions_) {
        if (partition.queue.empty() || partition.call.is_pending()) continue;
        if (now_ms < partition.retry.due_ms()) {
            next_ms = std::min(next_ms, partition.retry.due_ms());
        } else if (partition.sequence == 0 && !is_topic_confirmed) {
            lookup_.refresh();
        } else {
            send(now_ms, partition);
        }
    }
    return next_ms;
}

void ProducerSession::send(std::uint64_t now_ms, Partition& partition) {
    Buffer batch = partition.queue.front().bytes;  // the node patches its copy in place
    renumber_batch(batch, partition.epoch, partition.sequence);
    ProduceRequest request;
    request.topic = options_.topic;
    request.partition = partition.index;
    partition.sent_ms = now_ms;
    partition.call.start(
        request, [this, &partition](const Reply& reply) { on_reply(partition, reply); }, std::move(batch));
    if (partition.index.value == keyless_partition_) advance_keyless_partition();
    if (now_ms >= layout_ms_ + kLayoutMaxAgeMs) lookup_.refresh();
    lookup_.watch_growth(now_ms);  // needs no timer: new partitions matter only while records flow
}

// --- Responses ---

void ProducerSession::on_reply(Partition& partition, const Reply& reply) {
    next_send_ms_ = 0;
    queued_bytes_ -= partition.queue.size_bytes();
    if (const ErrorResponse* error = reply.error()) {
        on_failure(reply.now_ms, partition, error->status);
    } else {
        const std::uint32_t records = partition.queue.front().records;
        partition.queue.pop();
        partition.sequence = (partition.sequence + records) % kSequenceModulus;
        partition.may_be_stored = false;
        partition.retry.on_success();
        counters_.queued_records -= records;
        counters_.stored_records += records;
    }
    queued_bytes_ += partition.queue.size_bytes();
}

void ProducerSession::on_failure(std::uint64_t now_ms, Partition& partition, const Status& status) {
    switch (status.code) {
        case ErrorCode::record_too_large: return on_too_large(partition, status);
        case ErrorCode::invalid_record:
            if (drop_keyless(partition)) return;
            break;
        case ErrorCode::unknown_topic:
        case ErrorCode::unknown_partition: lookup_.refresh(); break;
        // The topic was recreated, or the partition has lost or expired its record of this producer.
        case ErrorCode::unknown_producer:
        case ErrorCode::out_of_order_sequence:
        case ErrorCode::stale_producer_epoch: restart_sequence(partition); break;
        default: partition.may_be_stored = partition.may_be_stored || is_maybe_done(status.code);
    }
    partition.retry.on_failure(now_ms, status.message);
}

void ProducerSession::on_too_large(Partition& partition, const Status& status) {
    // The node checks the size before the sequence. If it has this batch, it would take another one for a duplicate.
    if (partition.may_be_stored) restart_sequence(partition);
    partition.retry.on_success();
    const BatchQueue::Batch& batch = partition.queue.front();
    if (batch.records > 1) {
        lookup_.refresh();
        return partition.queue.split_front(std::min(layout_.max_batch_bytes, batch.bytes.size() / 2));
    }
    partition.queue.pop();
    --counters_.queued_records;
    count_oversized(status.message);
}

bool ProducerSession::drop_keyless(Partition& partition) {
    const std::uint32_t dropped = partition.queue.drop_keyless_from_front();
    if (dropped == 0) return false;
    if (partition.may_be_stored) restart_sequence(partition);  // as in on_too_large()
    partition.retry.on_success();
    counters_.queued_records -= dropped;
    counters_.keyless_records += dropped;
    return true;
}

// A higher epoch starts at sequence 0, and fences late copies of earlier batches.
void ProducerSession::restart_sequence(Partition& partition) {
    partition.epoch = ++last_epoch_;
    partition.sequence = 0;
    partition.may_be_stored = false;
}

void ProducerSession::count_oversized(std::string cause) {
    ++counters_.oversized_records;
    counters_.last_oversize_cause = std::move(cause);
}

std::optional<Stall> ProducerSession::stall() const {
    if (lookup_.stall()) return lookup_.stall();
    std::optional<Stall> oldest;
    for (const Partition& partition : partitions_) {
        keep_oldest(oldest, partition.retry.stall());
        if (!partition.call.is_pending()) continue;
        keep_oldest(oldest, Stall{partition.sent_ms, "a write to partition " + std::to_string(partition.index.value) +
                                                         " waits for a disk or for other nodes"});
    }
    return oldest;
}

}  // namespace sedge::gateway
