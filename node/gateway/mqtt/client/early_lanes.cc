#include "node/gateway/mqtt/client/early_lanes.h"

#include <algorithm>

namespace sedge::gateway::mqtt {

bool EarlyLanes::take(const Key& key, std::uint64_t number, bool is_possible) {
    Lane& lane = lanes_.try_emplace(key, Lane{number - 1}).first->second;
    const bool takes = !std::exchange(lane.is_new, false) && is_possible && lane.awaited <= lane.read;
    (takes ? lane.taken : lane.awaited) = number;
    return takes;
}

// Other nodes count from other random numbers.
bool EarlyLanes::on_read(const Key& key, std::uint64_t number) {
    if (requeued_.erase(number) > 0) return true;
    const auto found = lanes_.find(key);
    if (found == lanes_.end()) return false;
    Lane& lane = found->second;
    const bool was_taken = lane.has_taken(number);
    if (number <= std::max(lane.taken, lane.awaited)) lane.read = std::max(lane.read, number);
    return was_taken;
}

bool EarlyLanes::has_taken(std::uint64_t number) const {
    return requeued_.contains(number) ||
           std::ranges::any_of(lanes_, [number](const auto& each) { return each.second.has_taken(number); });
}

void EarlyLanes::on_requeued(std::uint64_t number) {
    if (has_taken(number)) requeued_.insert(number);
    renew();
}

void EarlyLanes::follow_routes(std::uint64_t version) {
    if (std::exchange(routes_version_, version) != version) renew();
}

void EarlyLanes::renew() {
    for (auto& [key, lane] : lanes_) lane.is_new = true;
}

}  // namespace sedge::gateway::mqtt
