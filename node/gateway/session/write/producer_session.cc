#include "node/gateway/session/write/producer_session.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "schema/batch/message_size.h"
#include "schema/support/format.h"
#include "schema/topics/partitioner.h"
#include "schema/topics/topic_settings.h"

namespace sedge::gateway {
namespace {

// Larger batches are no faster, and delay the node's other clients.
constexpr std::size_t kLargestProducedBatchBytes = 1U << 20;
// While records flow, a change of the topic's settings is noticed after this time.
constexpr std::uint64_t kLayoutMaxAgeMs = 30'000;

}  // namespace

ProducerSession::ProducerSession(RequestChannel& channel, Options options, OnOutcome on_outcome)
    : channel_(channel),
      options_(std::move(options)),
      on_outcome_(std::move(on_outcome)),
      lookup_(channel, options_.topic,
              [this](std::uint64_t now_ms, const TopicLayout& layout) { on_layout(now_ms, layout); }),
      keyless_partition_(static_cast<std::size_t>(options_.producer_id.value)) {}

// --- Queueing ---

// Only the node can apply the topic's own limit, which may have changed since the last lookup.
void ProducerSession::add(RecordView& record, std::string_view writer, std::uint64_t tag) {
    assert(has_capacity());
    if (layout_.stamps_writer) {
        std::erase_if(record.headers, [](const RecordHeader& each) { return each.name == kWriterHeader; });
        if (!writer.empty()) record.headers.push_back({kWriterHeader, as_bytes(writer)});
    }
    if (const std::size_t bytes = BatchQueue::packed_bytes(record);
        bytes > limits::kMaxLoneRecordBytes || record.headers.size() >= limits::kMaxVersion2Headers) {
        count_oversized(
            bytes > limits::kMaxLoneRecordBytes
                ? formatted("a message has {} bytes; no max_batch_bytes allows more than 32MB, so split the message",
                            message_size_of(record).bytes)
                : formatted("no topic takes records of {} headers", limits::kMaxVersion2Headers));
        if (tag != 0) on_outcome_(tag, {ErrorCode::record_too_large, counters_.last_oversize_cause}, {});
        return;
    }
    ++counters_.queued_records;
    enqueue(record, tag);
}

void ProducerSession::let_linger(std::uint64_t now_ms, std::uint64_t wall_ms) {
    may_linger_ = layout_.linger_ms != 0;
    if (added_bytes_ != 0) linger_.join(now_ms, wall_ms, layout_.linger_ms, added_bytes_);
}

void ProducerSession::check_settings() {
    has_settings_ = false;
    lookup_.refresh();
}

void ProducerSession::enqueue(const RecordView& record, std::uint64_t tag) {
    const std::size_t index = record.key ? partition_of_key(*record.key, layout_.partitions).value : keyless_partition_;
    BatchQueue& queue = partitions_[index].queue();
    if (queue.empty()) next_send_ms_ = 0;
    if (tag != 0) partitions_[index].tags.push_back({tag, record.key.has_value()});
    if (!queue.has_open_batch()) partitions_[index].round = linger_.number();
    const std::size_t bytes_before = queue.size_bytes();
    const bool has_filled_batch = queue.add(record, std::min(layout_.max_batch_bytes, kLargestProducedBatchBytes));
    queued_bytes_ += queue.size_bytes() - bytes_before;
    added_bytes_ += has_filled_batch ? kFullRoundBytes : queue.size_bytes() - bytes_before;
    if (has_filled_batch && index == keyless_partition_) advance_keyless_partition();
}

// Records without a key fill one batch at a time, and avoid partitions that are failing.
void ProducerSession::advance_keyless_partition() {
    for (std::size_t tried = 0; tried < partitions_.size(); ++tried) {
        keyless_partition_ = (keyless_partition_ + 1) % partitions_.size();
        if (!partitions_[keyless_partition_].retry().stall()) return;
    }
}

void ProducerSession::on_layout(std::uint64_t now_ms, const TopicLayout& layout) {
    for (const Partition& each : partitions_) last_epoch_ = std::max(last_epoch_, each.epoch());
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
    has_settings_ = true;
    ++last_epoch_;
    for (auto index = static_cast<std::uint32_t>(partitions_.size()); index < layout.partitions; ++index) {
        partitions_.emplace_back(channel_, PartitionIndex{index}, options_.producer_id, last_epoch_);
    }
    keyless_partition_ %= partitions_.size();
    for (Partition& each : of_deleted_topic) {
        std::size_t index = 0;
        each.queue().drain(
            [&](const RecordView& record) { enqueue(record, each.tags.empty() ? 0 : each.tags.at(index++).tag); });
    }
    next_send_ms_ = send_due_batches(now_ms, true);
}

// --- Sending ---

bool ProducerSession::has_batch_in_flight() const {
    return std::ranges::any_of(partitions_, [](const Partition& each) { return each.is_sending(); });
}

std::uint64_t ProducerSession::poll(std::uint64_t now_ms) {
    memory_.set_used(queued_bytes_);
    limit_bytes_ = memory_.limit_bytes(options_.max_queued_bytes);
    const bool may_linger = std::exchange(may_linger_, false), has_added = std::exchange(added_bytes_, 0) != 0;
    if (!may_linger) linger_.hurry();
    if (now_ms >= linger_.due_ms() || (has_added && !may_linger)) {
        linger_.close();
        next_send_ms_ = 0;
    }
    if (is_awaiting_responses_) {
        if (has_batch_in_flight()) return kNeverMs;
        is_awaiting_responses_ = false;
        next_send_ms_ = kNeverMs;
        lookup_.refresh();
    } else if (now_ms >= next_send_ms_) {
        next_send_ms_ = send_due_batches(now_ms, false);
    }
    return std::min({next_send_ms_, linger_.due_ms(), lookup_.poll(now_ms)});
}

std::uint64_t ProducerSession::send_due_batches(std::uint64_t now_ms, bool is_topic_confirmed) {
    std::uint64_t next_ms = kNeverMs;
    for (Partition& partition : partitions_) {
        if (partition.queue().empty() || partition.is_sending()) continue;
        if (linger_.is_open(partition.round) && !partition.queue().has_closed_batch()) continue;
        if (now_ms < partition.retry().due_ms()) {
            next_ms = std::min(next_ms, partition.retry().due_ms());
        } else if (partition.is_at_sequence_zero() && !is_topic_confirmed) {
            lookup_.refresh();
        } else {
            send(now_ms, partition);
        }
    }
    return next_ms;
}

void ProducerSession::send(std::uint64_t now_ms, Partition& partition) {
    partition.sent_ms = now_ms;
    partition.send(options_.topic, layout_.max_batch_bytes,
                   [this, &partition](const WriteOutcome& outcome) { on_outcome(partition, outcome); },
                   {.linger_ms = linger_.left_ms(now_ms)});
    if (partition.partition().value == keyless_partition_) advance_keyless_partition();
    if (now_ms >= layout_ms_ + kLayoutMaxAgeMs) lookup_.refresh();
    lookup_.watch_growth(now_ms);  // needs no timer: new partitions matter only while records flow
}

void ProducerSession::on_outcome(Partition& partition, const WriteOutcome& outcome) {
    if (!partition.tags.empty()) report(partition, outcome);
    next_send_ms_ = 0;
    queued_bytes_ = 0;
    for (const Partition& each : partitions_) queued_bytes_ += each.queue().size_bytes();
    counters_.queued_records -= outcome.records;
    switch (outcome.status.code) {
        case ErrorCode::ok: counters_.stored_records += outcome.records; break;
        case ErrorCode::invalid_record: counters_.keyless_records += outcome.records; break;
        case ErrorCode::record_too_large:
            outcome.records == 0 ? lookup_.refresh() : count_oversized(outcome.status.message);
            break;
        case ErrorCode::unknown_topic:
        case ErrorCode::unknown_partition: lookup_.refresh(); break;
        default: break;
    }
}

void ProducerSession::report(Partition& partition, const WriteOutcome& outcome) {
    auto next = partition.tags.begin();
    for (std::uint32_t left = outcome.records; left > 0; --left) {
        if (outcome.status.code == ErrorCode::invalid_record)
            next = std::ranges::find(next, partition.tags.end(), false, &Tagged::has_key);
        assert(next != partition.tags.end());
        const std::uint64_t tag = next->tag;
        next = partition.tags.erase(next);
        on_outcome_(tag, outcome.status, {partition.partition(), outcome.first + (outcome.records - left)});
    }
}

void ProducerSession::count_oversized(std::string cause) {
    ++counters_.oversized_records;
    counters_.last_oversize_cause = std::move(cause);
}

std::optional<Stall> ProducerSession::stall() const {
    if (lookup_.stall()) return lookup_.stall();
    std::optional<Stall> oldest;
    for (const Partition& partition : partitions_) {
        keep_oldest(oldest, partition.retry().stall());
        if (!partition.is_sending()) continue;
        keep_oldest(oldest,
                    Stall{partition.sent_ms, formatted("a write to partition {} waits for a disk or for other nodes",
                                                       partition.partition().value)});
    }
    return oldest;
}

}  // namespace sedge::gateway
