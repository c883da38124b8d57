// The time that this data directory has been in use, summed over all incarnations.
//
// Running time needs no wall clock and never exceeds real time, so it is a safe lower bound for the age of a record.
// The journal holds marks of it. Each append is dated by the newest mark, which lies less than kRunningTimeStepMs back;
// a restart therefore dates the same append alike, and continues from the newest mark.
#pragma once

#include <algorithm>
#include <cstdint>

#include "node/core/log/retention/retention.h"

namespace sedge::node {

class RunningClock {
  public:
    // An idle node stores a mark at least this often while it depends on running time.
    static constexpr std::uint64_t kLongestIdleMarkMs = 10 * 60'000;

    // --- Before start() ---
    void restore_mark(std::uint64_t running_ms) { mark_ms_ = std::max(mark_ms_, running_ms); }
    void start(std::uint64_t monotonic_ms) {
        started_ms_ = monotonic_ms;
        marked_at_ms_ = monotonic_ms;
    }

    std::uint64_t now_ms(std::uint64_t monotonic_ms) const { return mark_ms_ + since_mark_ms(monotonic_ms); }
    std::uint64_t mark_ms() const { return mark_ms_; }

    bool is_due_for_append(std::uint64_t monotonic_ms) const {
        return since_mark_ms(monotonic_ms) >= kRunningTimeStepMs;
    }
    // The interval grows with the uptime, so that a power cut takes at most an eighth of it, however short it was.
    bool is_due_while_idle(std::uint64_t monotonic_ms) const {
        const std::uint64_t interval_ms = (marked_at_ms_ - started_ms_) / 8;
        return since_mark_ms(monotonic_ms) >= std::clamp(interval_ms, kRunningTimeStepMs, kLongestIdleMarkMs);
    }
    // Sets a new mark, which the caller stores.
    void mark(std::uint64_t monotonic_ms) {
        mark_ms_ = now_ms(monotonic_ms);
        skip_to(monotonic_ms);
    }
    // No mark can be stored: the time since the newest one is dropped, which only keeps records longer.
    void skip_to(std::uint64_t monotonic_ms) { marked_at_ms_ = std::max(marked_at_ms_, monotonic_ms); }

    // Does the journal hold marks? One of format 1 has none.
    bool is_journaled() const { return is_journaled_; }
    void begin_journaling() { is_journaled_ = true; }

  private:
    std::uint64_t since_mark_ms(std::uint64_t monotonic_ms) const {
        return monotonic_ms - std::min(monotonic_ms, marked_at_ms_);
    }

    std::uint64_t mark_ms_ = 0;
    std::uint64_t marked_at_ms_ = 0;  // monotonic
    std::uint64_t started_ms_ = 0;    // monotonic
    bool is_journaled_ = false;
};

}  // namespace sedge::node
