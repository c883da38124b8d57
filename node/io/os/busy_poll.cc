#include "node/io/os/busy_poll.h"

#include <algorithm>

namespace sedge::node {

bool BusyPoll::on_commit(Clock::time_point begun, Clock::time_point now, bool is_one_at_a_time) {
    const Clock::time_point last = std::exchange(last_commit_, now);
    const bool is_close = now - last <= kWindow && begun - last <= kLongestTurnaround && is_one_at_a_time;
    close_commits_ = std::clamp(close_commits_ + (is_close ? 1 : -kCloseCommits), 0, 2 * kCloseCommits);
    const bool was_displaced = was_displaced_.exchange(false, std::memory_order_relaxed);
    if (was_displaced && now >= paused_until_) pause(now);
    if (close_commits_ < kCloseCommits || now < paused_until_) return false;
    ++polled_since_pause_;
    until_.store(now + kWindow, std::memory_order_relaxed);
    return true;
}

void BusyPoll::pause(Clock::time_point now) {
    if (std::exchange(polled_since_pause_, 0) >= kCommitsToForget) next_pause_ = kShortestPause;
    paused_until_ = now + next_pause_;
    next_pause_ = std::min(2 * next_pause_, kLongestPause);
}

}  // namespace sedge::node
