// Paces the retries of one operation, and remembers since when and why it fails. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

namespace sedge::gateway {

inline constexpr std::uint64_t kNeverMs = std::numeric_limits<std::uint64_t>::max();

// An operation that has not succeeded since `since_ms`.
struct Stall {
    std::uint64_t since_ms = 0;
    std::string cause;
};

// Replaces `oldest` if `other` began earlier.
inline void keep_oldest(std::optional<Stall>& oldest, const std::optional<Stall>& other) {
    if (other && (!oldest || other->since_ms < oldest->since_ms)) oldest = other;
}

class Retry {
  public:
    void on_success() {
        due_ms_ = 0;
        pause_ms_ = kMinPauseMs;
        stall_.reset();
    }
    void on_failure(std::uint64_t now_ms, std::string cause) {
        stall_ = Stall{stall_ ? stall_->since_ms : now_ms, std::move(cause)};
        due_ms_ = now_ms + pause_ms_;
        pause_ms_ = std::min(2 * pause_ms_, kMaxPauseMs);
    }

    // When the next attempt may start.
    std::uint64_t due_ms() const { return due_ms_; }
    const std::optional<Stall>& stall() const { return stall_; }

  private:
    static constexpr std::uint64_t kMinPauseMs = 10, kMaxPauseMs = 250;

    std::uint64_t due_ms_ = 0;
    std::uint64_t pause_ms_ = kMinPauseMs;
    std::optional<Stall> stall_;
};

}  // namespace sedge::gateway
