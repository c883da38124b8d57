// Keeps threads awake for the next request while single records follow each other closely. Beside a fast disk, waking processors takes up to a fifth
// of such a record's time (docs/design/hot-paths.md). The idea is that of Linux's halt polling: poll only where the last waits were short.
//
// Invariant: no thread polls later than kWindow after an inline commit. So an idle node, a slow disk and large groups cost nothing. Whoever
// else wants the processor gets it at once, and if they keep it, polling pauses.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

namespace sedge::node {

class BusyPoll {
  public:
    using Clock = std::chrono::steady_clock;

    // From one commit's end to the next one's. Where that takes longer, waking up is a small part of it.
    static constexpr std::chrono::microseconds kWindow{1'000};
    // From a commit's end to the next one's start. A client that takes longer has a pace of its own, and does not wait for this node.
    static constexpr std::chrono::microseconds kLongestTurnaround{500};
    // So many commits in a row have to come within it. After twice as many, one may be late: now and then a sync takes longer.
    static constexpr int kCloseCommits = 8;
    // A thread that has yielded waits for the other's whole time slice, where a sleeping one would have been woken. When a look takes so long,
    // polling pauses: briefly, since any machine stalls now and then, and twice as long each time that it happens again at once.
    static constexpr std::chrono::milliseconds kDisplacedAfter{1};
    static constexpr std::chrono::milliseconds kShortestPause{8}, kLongestPause{1'024};
    static constexpr int kCommitsToForget = 128;  // after so many that were polled for, it has not happened again at once

    // Event loop only. An inline commit has ended. True: threads poll for the next. `is_one_at_a_time`: of a single request that followed an
    // answer. Any other counts as late: several in flight hide each other's waits, and with acks=0 nobody waits.
    bool on_commit(Clock::time_point begun, Clock::time_point now, bool is_one_at_a_time);
    // Any thread. Another one has kept its processor for kDisplacedAfter.
    void on_displaced() { was_displaced_.store(true, std::memory_order_relaxed); }

    // Any thread. Returns what `poll(timeout_ms)` does, a call such as poll(2) where 0 means that nothing is ready. May take kWindow longer.
    template <class Poll>
    int wait(int timeout_ms, Poll&& poll) {
        // Read once: a thread that has no part in these requests falls asleep.
        const Clock::time_point until = until_.load(std::memory_order_relaxed);
        for (auto now = Clock::now(); timeout_ms != 0 && now < until;) {
            std::this_thread::yield();
            const int ready = poll(0);
            const auto begun = std::exchange(now, Clock::now());
            if (now - begun >= kDisplacedAfter) on_displaced();
            if (ready != 0) return ready;
        }
        return poll(timeout_ms);
    }

  private:
    void pause(Clock::time_point now);

    std::atomic<Clock::time_point> until_{};
    std::atomic<bool> was_displaced_{false};

    // The event loop's own.
    Clock::time_point last_commit_;
    Clock::time_point paused_until_;
    std::chrono::milliseconds next_pause_ = kShortestPause;
    int close_commits_ = 0;
    std::int64_t polled_since_pause_ = 0;  // commits
};

}  // namespace sedge::node
