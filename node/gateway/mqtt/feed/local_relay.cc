#include "node/gateway/mqtt/feed/local_relay.h"

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/feed/feed_reader.h"

namespace sedge::gateway::mqtt {
namespace {

std::size_t relay_mark_of(const RecordView& record) {
    const auto hash = [](const auto& bytes) {
        return std::hash<std::string_view>()(as_text(bytes.value_or(ByteView())));
    };
    return hash(record.key) * 31 + hash(record.value) + std::hash<std::uint64_t>()(record.timestamp_ms);
}

}  // namespace

void LocalRelay::deliver(const RecordView& record) {
    MqttMessage message(record);
    message.qos = QoS::at_most_once;
    if (message.retain)
        retained_.keep_locally(retained_.has_capacity_for(record) ? as_retained(record) : as_cleared(record));
    const std::string& topic = mesh_.topic_of(message.topic).name();
    for (const auto& [task, reader] : feeds_.index().find(message.topic))
        reader->target().offer_relayed(message, topic);
}

bool LocalRelay::deliver_queued(const RecordView& record) {
    if (!note(record)) return false;
    if (queued_.size() < kMaxRelayedMarks) queued_.insert(relay_mark_of(record));
    deliver(record);
    return true;
}

void LocalRelay::deliver_unstored(const RecordView& record) {
    note(record);
    deliver(record);
}

bool LocalRelay::note(const RecordView& record) {
    constexpr std::size_t kNoteBytes = 96;
    const std::string_view name = as_text(record.key.value_or(ByteView()));
    forget_ms_ = context_.now_ms() + kLingerMs;
    auto found = timestamps_.find(name);
    if (found == timestamps_.end()) {
        if (bytes_ >= kMaxRelayedNameBytes) return false;
        bytes_ += kNoteBytes + name.size();
        found = timestamps_.emplace(name, 0).first;
    }
    found->second = std::max(found->second, record.timestamp_ms);
    return true;
}

bool LocalRelay::has_overtaken(const MqttMessage& message) const {
    if (timestamps_.empty() || message.qos != QoS::at_most_once) return false;
    const auto found = timestamps_.find(message.topic);
    if (found == timestamps_.end() || message.record.timestamp_ms > found->second) return false;
    const bool may_be_unmarked = queued_.size() >= kMaxRelayedMarks && message.relayed_at;
    if (!may_be_unmarked && !queued_.contains(relay_mark_of(message.record))) {
        context_.report_gap("subscribers skip a message of QoS 0 of '" + std::string(excerpt(message.topic)) +
                            "', because a newer one has reached them during an outage");
    }
    return true;
}

void LocalRelay::poll(bool is_outage) {
    if (timestamps_.empty()) return;
    if (is_outage) forget_ms_ = context_.now_ms() + kLingerMs;
    if (!context_.is_due(forget_ms_)) return;
    timestamps_.clear();
    queued_.clear();
    bytes_ = 0;
}

}  // namespace sedge::gateway::mqtt
