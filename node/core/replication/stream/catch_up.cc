#include "node/core/replication/stream/catch_up.h"

#include <algorithm>

namespace sedge::node {

void CatchUp::want(const Follower& follower, bool in_sync) {
    if (!under_way_.contains(follower) && in_line_.insert(follower).second) (in_sync ? in_sync_ : behind_).push_back(follower);
}

std::optional<CatchUp::Follower> CatchUp::next(std::uint64_t now_ms) {
    looked_ms_ = now_ms;
    forget_lost(now_ms);
    const bool spares_nobody = !in_sync_.empty();
    if (under_way_.size() >= (spares_nobody || !is_live(now_ms) ? kMostTurns : 1)) return std::nullopt;
    if (!spares_nobody && (behind_.empty() || now_ms < rests_until_ms_)) return std::nullopt;
    std::deque<Follower>& waiting = spares_nobody ? in_sync_ : behind_;
    const Follower follower = waiting.front();
    waiting.pop_front();
    in_line_.erase(follower);
    under_way_[follower] = {now_ms, spares_nobody};
    return follower;
}

void CatchUp::hurry(const Follower& follower) {
    if (const auto found = under_way_.find(follower); found != under_way_.end()) found->second.hurries = true;
}

std::size_t CatchUp::piece_bytes(std::uint64_t now_ms, const Follower& follower) const {
    const auto found = under_way_.find(follower);
    const bool hurries = found != under_way_.end() && found->second.hurries;
    return hurries || !is_live(now_ms) ? kPieceBytes : kSmallPieceBytes;
}

void CatchUp::on_sent(std::uint64_t now_ms, const Follower& follower) {
    const auto found = under_way_.find(follower);
    if (found != under_way_.end() && (found->second.hurries || !is_live(now_ms))) under_way_.erase(found);
}

void CatchUp::end(std::uint64_t now_ms, const Follower& follower) {
    const auto found = under_way_.find(follower);
    if (found == under_way_.end()) return;
    if (is_live(now_ms) && !found->second.hurries) rests_until_ms_ = now_ms + kRestTimes * (now_ms - found->second.began_ms);
    under_way_.erase(found);
}

void CatchUp::forget_lost(std::uint64_t now_ms) {
    std::erase_if(under_way_, [now_ms](const auto& each) { return now_ms >= each.second.began_ms + kLongestTurnMs; });
}

std::uint64_t CatchUp::next_ms() const {
    if (in_line_.empty()) return UINT64_MAX;
    std::uint64_t next = rests_until_ms_ > looked_ms_ || under_way_.empty() ? rests_until_ms_ : UINT64_MAX;
    for (const auto& [follower, state] : under_way_) next = std::min(next, state.began_ms + kLongestTurnMs);
    return next;
}

}  // namespace sedge::node
