// Tells the service manager that the daemon makes progress, so that it restarts one that hangs and no other.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <thread>

namespace sedge::node {

// The watchdog of sd_watchdog_enabled(3). It has no thread: a loop that is stuck must not be able to send.
class ServiceWatchdog {
  public:
    // Reads WATCHDOG_USEC and WATCHDOG_PID. Without them, or if they are meant for another process, it does nothing.
    ServiceWatchdog();

    // Called by the event loop. Sends WATCHDOG=1 at most four times in each period of the watchdog.
    void report_progress(std::uint64_t monotonic_ms);

  private:
    std::uint64_t interval_ms_ = 0;  // 0: off
    std::uint64_t next_ms_ = 0;
};

// Recovery after damage reads the whole journal, which has no bound in time. While this object lives, the start's
// time-out ends an hour after the constructing thread last ran, so only a thread that is stuck is killed.
class StartExtension {
  public:
    explicit StartExtension(std::chrono::milliseconds interval = std::chrono::minutes(1));
    ~StartExtension();
    StartExtension(const StartExtension&) = delete;
    StartExtension& operator=(const StartExtension&) = delete;

  private:
    std::promise<void> finished_;
    std::thread thread_;
};

}  // namespace sedge::node
