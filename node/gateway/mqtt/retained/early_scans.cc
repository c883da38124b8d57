#include "node/gateway/mqtt/retained/early_scans.h"

#include <algorithm>

namespace sedge::gateway::mqtt {

void EarlyScans::add(const std::string& filter, const std::shared_ptr<RetainedCut>& cut,
                     const std::vector<TopicOffsets>& stable_ends) {
    if (!scans_.contains(filter)) scans_.emplace(filter, HeldBack{cut, stable_ends, cut->ends()});
}

void EarlyScans::poll(EngineTask& task) {
    for (auto& [filter, held] : scans_) {
        if (held.cut && held.cut->is_done(task)) held.cut.reset();
    }
}

bool EarlyScans::must_wait_at(const RecordPlace& place) const {
    return std::ranges::any_of(scans_, [&](const auto& each) { return each.second.cut && each.second.has(place); });
}

bool EarlyScans::hides(const std::string& filter, const MqttMessage& message, const RecordPlace& place,
                       const RetainedStore& store) const {
    const auto found = scans_.find(filter);
    if (found == scans_.end() || !found->second.has(place)) return false;
    if (!message.retain) return true;
    const std::optional<MqttMessage> retained = store.find(message.topic);
    const std::string_view payload = as_text(message.record.value.value_or(ByteView()));
    if (!retained) return !payload.empty();
    return retained->record.timestamp_ms != message.record.timestamp_ms ||
           as_text(retained->record.value.value_or(ByteView())) != payload;
}

}  // namespace sedge::gateway::mqtt
