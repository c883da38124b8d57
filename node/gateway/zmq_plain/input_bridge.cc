#include "node/gateway/zmq_plain/input_bridge.h"

#include <utility>

namespace sedge::gateway {

InputBridge::InputBridge(RequestChannel& channel, PeerSocket& socket, std::string topic, ProducerId producer_id)
    : socket_(socket), producer_(channel, {std::move(topic), producer_id}) {}

std::uint64_t InputBridge::poll(std::uint64_t now_ms, std::uint64_t wall_ms) {
    const bool has_more = receive(wall_ms);
    const std::uint64_t next_ms = producer_.poll(now_ms);
    return has_more ? now_ms : next_ms;
}

// True if it stopped at the limit for one poll.
bool InputBridge::receive(std::uint64_t wall_ms) {
    RecordView record;
    record.timestamp_ms = wall_ms;
    for (std::size_t messages = 0, bytes = 0; messages < kMaxRecordsPerPoll && bytes < kMaxBytesPerPoll; ++messages) {
        const auto message = producer_.has_capacity() ? socket_.receive() : std::nullopt;
        if (!message) return false;
        bytes += message->first.size() + message->last.size();
        if (message->frames > 2) {
            ++malformed_messages_;
            last_malformed_frames_ = message->frames;
            continue;
        }
        record.key = message->frames == 2 ? std::optional(message->first) : std::nullopt;
        record.value = message->last;
        producer_.add(record);
    }
    return true;
}

BridgeStatus InputBridge::status() const {
    const ProducerSession::Counters& counters = producer_.counters();
    BridgeStatus status;
    status.records = counters.stored_records;
    status.pending_records = counters.queued_records;
    status.malformed = {malformed_messages_, "a message has " + std::to_string(last_malformed_frames_) +
                                                 " frames; send a value, or a key and a value"};
    if (counters.keyless_records != 0) {
        const std::string cause = "the topic is compacted, so a message needs two frames: a key and a value";
        status.malformed = {malformed_messages_ + counters.keyless_records, cause};
    }
    status.oversized = {counters.oversized_records, counters.last_oversize_cause};
    status.stall = producer_.stall();
    return status;
}

}  // namespace sedge::gateway
