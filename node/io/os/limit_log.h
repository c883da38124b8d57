// Logs `limit_reached` for one limit of the transport, at most once a minute. One thread at a time.
#pragma once

#include <cstdint>
#include <string_view>

#include "node/io/os/log.h"

namespace sedge::node {

class LimitLog {
  public:
    // Both texts must outlive the object.
    LimitLog(std::string_view limit, std::string_view reason) : limit_(limit), reason_(reason) {}

    // For a limit that is reached now. Returns true if a line was logged.
    bool reached(std::uint64_t now_ms) {
        if (now_ms < next_line_ms_) return false;
        next_line_ms_ = now_ms + kLineIntervalMs;
        log_warning("limit_reached", {{"limit", limit_}, {"reason", reason_}});
        return true;
    }

    // For a limit whose refusals are counted: logs if the count has grown since the last line.
    void update(std::uint64_t count, std::uint64_t now_ms) {
        if (count != logged_count_ && reached(now_ms)) logged_count_ = count;
    }

  private:
    static constexpr std::uint64_t kLineIntervalMs = 60'000;

    std::string_view limit_;
    std::string_view reason_;
    std::uint64_t logged_count_ = 0;
    std::uint64_t next_line_ms_ = 0;
};

}  // namespace sedge::node
