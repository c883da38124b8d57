// Tells the user why a long-running command waits, without filling its log.
#pragma once

#include "client/cli/clocks.h"
#include "client/cli/output/complaint.h"
#include "schema/status.h"

namespace sedge::cli {

class WaitNotice {
  public:
    // An ok status ends the wait.
    void update(const Status& cause) {
        const std::uint64_t now_ms = monotonic_ms();
        if (cause.ok()) {
            if (told_ != ErrorCode::ok) complain("going on");
            *this = {};
            return;
        }
        if (since_ms_ == 0) since_ms_ = now_ms;
        const std::uint64_t quiet_ms = cause.code == told_ ? kRepeatAfterMs : kOtherCauseAfterMs;
        if (now_ms < (told_ == ErrorCode::ok ? since_ms_ + kFirstAfterMs : told_ms_ + quiet_ms)) return;
        complain("waiting: " + cause.message);
        told_ = cause.code;
        told_ms_ = now_ms;
    }

    std::uint64_t waited_ms() const { return since_ms_ == 0 ? 0 : monotonic_ms() - since_ms_; }

  private:
    static constexpr std::uint64_t kFirstAfterMs = 1'000, kOtherCauseAfterMs = 60'000, kRepeatAfterMs = 3'600'000;

    std::uint64_t since_ms_ = 0;
    std::uint64_t told_ms_ = 0;
    ErrorCode told_ = ErrorCode::ok;
};

}  // namespace sedge::cli
