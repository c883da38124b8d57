#include "node/io/loop_standby.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "node/io/os/wall_clock.h"

namespace sedge::node {

LoopStandby::LoopStandby(std::function<void()> iterate, std::function<void()> wake)
    : iterate_(std::move(iterate)), wake_(std::move(wake)), timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
    if (!timer_.is_open()) throw std::system_error(errno, std::generic_category(), "timerfd_create");
    thread_ = std::thread([this] { watch(); });
}

LoopStandby::~LoopStandby() {
    {
        const std::lock_guard lock(mutex_);
        is_ending_ = true;
        set_timer(std::chrono::milliseconds(1));
    }
    thread_.join();
}

// A delay of 0 clears it.
void LoopStandby::set_timer(std::chrono::milliseconds delay) {
    itimerspec time{};
    time.it_value.tv_nsec = static_cast<long>(std::chrono::nanoseconds(delay).count());
    ::timerfd_settime(timer_.descriptor(), 0, &time, nullptr);
    timed_absence_ = delay.count() == 0 ? 0 : absences_;
}

void LoopStandby::leave() {
    constexpr std::uint64_t kRareMs = 20;
    const std::uint64_t now_ms = coarse_monotonic_ms();
    const std::lock_guard lock(mutex_);
    ++absences_;
    is_away_ = true;
    is_rare_ = now_ms >= std::exchange(left_ms_, now_ms) + kRareMs;
    if (timed_absence_ == 0) set_timer(kPatience);
}

bool LoopStandby::come_back() {
    std::unique_lock lock(mutex_);
    is_away_ = false;
    if (is_rare_) set_timer({});
    if (!is_standing_in_) return false;
    wake_();
    changed_.wait(lock, [this] { return !is_standing_in_; });
    return true;
}

void LoopStandby::watch() {
    for (;;) {
        std::uint64_t expiries = 0;
        if (::read(timer_.descriptor(), &expiries, sizeof expiries) < 0) continue;
        std::unique_lock lock(mutex_);
        if (is_ending_) return;
        const bool is_overdue = std::exchange(timed_absence_, 0) == absences_;
        if (is_away_ && !is_overdue) set_timer(kPatience);
        if (!is_away_ || !is_overdue) continue;
        is_standing_in_ = true;
        lock.unlock();
        while (is_away_) iterate_();
        lock.lock();
        is_standing_in_ = false;
        changed_.notify_all();
    }
}

}  // namespace sedge::node
