#include "node/gateway/zmq_plain/pub_bridge.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway {

PubBridge::PubBridge(RequestChannel& channel, PeerSocket& socket, std::string topic, RecordFilter filter)
    : socket_(socket),
      consumer_(channel, {.topic = std::move(topic), .start = StartAt::end, .filter = std::move(filter)},
                [this](const TopicLayout& layout) {
                    for (std::uint32_t i = 0; i < layout.partitions; ++i)
                        consumer_.assign(PartitionIndex{i}, std::nullopt);
                }) {}

std::uint64_t PubBridge::poll(std::uint64_t now_ms, std::uint64_t /*wall_ms*/) {
    const std::uint64_t next_ms = publish_available(now_ms);
    return std::min(next_ms, consumer_.poll(now_ms));
}

std::uint64_t PubBridge::publish_available(std::uint64_t now_ms) {
    measure_queues();
    const std::size_t max_records = std::max<std::size_t>(1, kMaxRecordsPerPoll / (queues_.size() + 1));
    for (std::size_t records = 0, bytes = 0; records < max_records && bytes < kMaxBytesPerPoll; ++records) {
        if (should_wait(now_ms)) return now_ms + 1;  // a queue does not report that it has shrunk
        const ConsumedRecord* consumed = consumer_.next();
        if (consumed == nullptr) return kNeverMs;
        if (!queues_.empty()) {
            const OutgoingMessage message(consumed->record);
            bytes += message.size_bytes();
            publish(message);
        }
        consumer_.acknowledge(consumed->ticket);
    }
    return now_ms;
}

void PubBridge::measure_queues() {
    queues_.clear();
    queued_bytes_ = 0;
    for (const PeerId peer : socket_.peers()) {
        const std::size_t bytes = queues_.emplace_back(Queue{peer, socket_.queued_bytes(peer)}).bytes;
        queued_bytes_ += bytes;
        if (bytes == 0) pacing_since_ms_.reset();
    }
}

bool PubBridge::has_capacity(const Queue& queue) const {
    return queue.bytes < kMinQueueBytes || queue.bytes + queued_bytes_ < kMaxQueuedBytes;
}

bool PubBridge::should_wait(std::uint64_t now_ms) {
    if (queues_.empty() || std::ranges::any_of(queues_, [this](const Queue& each) { return has_capacity(each); })) {
        return false;
    }
    if (!pacing_since_ms_) pacing_since_ms_ = now_ms;
    return now_ms < *pacing_since_ms_ + kMaxPacingMs;
}

// All queues are judged before any of them grows, so that equally fast subscribers get the same messages.
void PubBridge::publish(const OutgoingMessage& message) {
    std::size_t added_bytes = 0;
    for (Queue& queue : queues_) {
        if (!has_capacity(queue)) {
            ++overflowed_messages_;
        } else if (socket_.send(queue.peer, message)) {
            queue.bytes += message.cost_bytes();
            added_bytes += message.cost_bytes();
        }
    }
    queued_bytes_ += added_bytes;
    if (added_bytes != 0) ++published_records_;
}

BridgeStatus PubBridge::status() const {
    BridgeStatus status;
    status.records = published_records_;
    status.overflowed = {overflowed_messages_, "a subscriber does not read fast enough"};
    status.discontinuities = {consumer_.counters().discontinuities, consumer_.counters().last_discontinuity};
    status.stall = consumer_.stall();
    return status;
}

}  // namespace sedge::gateway
