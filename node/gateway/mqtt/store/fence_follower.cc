#include "node/gateway/mqtt/store/fence_follower.h"

namespace sedge::gateway::mqtt {

bool FenceFollower::on_outcome(const WriteOutcome& outcome) {
    if (!is_fence_refusal(outcome.status.code)) return false;
    const std::uint64_t number = outcome.named.value_or(Offset{}).value;
    has_lost_floor_ = false;
    floor_.reset();
    if (outcome.status.code == ErrorCode::fenced) {
        term_ = std::max(number, StampedFence::kUnknownTerm);
    } else {
        floor_ = number;
    }
    catch_up();
    return true;
}

// A floor beyond the end of the sessions' log is left from before that log was recovered or replaced.
bool FenceFollower::is_ready() {
    if (!sync_) return true;
    if (floor_ && placement_.read_to() >= *floor_) {
        least_ = std::max(least_, *floor_);
    } else if (table_.need() && table_.tail().has_stable_sync(*sync_) &&
               placement_.read_to() == table_.tail().confirmed_position()) {
        has_lost_floor_ = floor_.has_value();
        least_ = placement_.read_to();
    } else {
        return false;
    }
    sync_.reset();
    floor_.reset();
    return true;
}

}  // namespace sedge::gateway::mqtt
