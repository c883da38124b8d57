#include "node/gateway/mqtt/feed/local_relay.h"

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/feed/feed_reader.h"

namespace sedge::gateway::mqtt {

void LocalRelay::deliver(const RecordView& record) {
    MqttMessage message(record);
    message.qos = QoS::at_most_once;
    if (message.retain)
        retained_.keep_locally(retained_.has_capacity_for(record) ? as_retained(record) : as_cleared(record));
    const std::string& topic = mesh_.topic_of(message.topic).name();
    for (const auto& [task, reader] : feeds_.index().find(message.topic))
        reader->target().offer_relayed(message, topic);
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
    return found != timestamps_.end() && message.record.timestamp_ms <= found->second;
}

void LocalRelay::poll(bool is_outage) {
    if (timestamps_.empty()) return;
    if (is_outage) forget_ms_ = context_.now_ms() + kLingerMs;
    if (!context_.is_due(forget_ms_)) return;
    timestamps_.clear();
    bytes_ = 0;
}

}  // namespace sedge::gateway::mqtt
