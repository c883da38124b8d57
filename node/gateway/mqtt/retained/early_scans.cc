#include "node/gateway/mqtt/retained/early_scans.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {

void EarlyScans::add(const std::string& filter, const std::shared_ptr<RetainedCut>& cut,
                     const std::vector<TopicOffsets>& stable_ends) {
    if (!scans_.contains(filter)) scans_.emplace(filter, HeldBack{cut, stable_ends, cut->ends()});
}

bool EarlyScans::defers(const std::string& filter, std::string_view name, const RetainedStore& store) {
    const auto found = scans_.find(filter);
    if (found == scans_.end() || !found->second.cut || !store.is_in_doubt(name)) return false;
    found->second.deferred.emplace(name);
    return true;
}

std::vector<std::string> EarlyScans::poll(EngineTask& task, const RetainedStore& store) {
    std::vector<std::string> owed;
    for (auto& [filter, held] : scans_) {
        if (!held.cut || !held.cut->is_done(task)) continue;
        held.cut.reset();
        for (const std::string& name : std::exchange(held.deferred, {})) {
            if (!store.lies_behind(name, held.from)) owed.push_back(name);
        }
    }
    return owed;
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
