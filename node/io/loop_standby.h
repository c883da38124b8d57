// Keeps a node alive while its event loop's thread is stuck in a call to the disk.
//
// The loop commits small writes on its own thread, which saves two thread switches. It also asks the file system for
// its free space. If such a call does not return, a standby thread runs the loop until it does, so the node still
// answers peers, readers and requests for health.
//
// Invariant: one thread at a time touches the loop's state. The loop's thread touches none of it between leave() and
// come_back(), and the standby touches it only then.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "node/io/os/file.h"

namespace sedge::node {

class LoopStandby {
  public:
    // The standby takes over after one to two such intervals.
    static constexpr std::chrono::milliseconds kPatience{200};

    // `iterate` runs one loop iteration on the standby's thread, and may sleep. `wake` ends such a sleep.
    LoopStandby(std::function<void()> iterate, std::function<void()> wake);
    ~LoopStandby();
    LoopStandby(const LoopStandby&) = delete;
    LoopStandby& operator=(const LoopStandby&) = delete;

    // On the loop's thread, around the call that may block. come_back() waits until the standby has finished its
    // iteration, and returns true if the standby has run.
    void leave();
    bool come_back();

  private:
    void set_timer(std::chrono::milliseconds delay);
    void watch();

    const std::function<void()> iterate_;
    const std::function<void()> wake_;
    std::mutex mutex_;
    std::condition_variable changed_;
    File timer_;  // a timerfd, which can be set and cleared without waking the thread that waits for it
    std::uint64_t absences_ = 0;
    std::uint64_t timed_absence_ = 0;  // 0: the timer does not run
    std::uint64_t left_ms_ = 0;
    std::atomic<bool> is_away_{false};  // written under the mutex
    bool is_rare_ = false;              // such a call clears the timer; frequent ones spare that system call
    bool is_standing_in_ = false;
    bool is_ending_ = false;
    std::thread thread_;
};

}  // namespace sedge::node
