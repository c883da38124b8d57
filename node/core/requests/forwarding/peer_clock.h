// What this node knows of another node's monotonic clock. Pure.
//
// A reading was made before it arrived, so the peer's clock has reached at least the reading plus the time since then.
// This holds however long the message took, and without any wall clock. It assumes only that the two clocks' rates
// differ by less than 1 in kDriftShare.
#pragma once

#include <cstdint>

#include "node/core/requests/forwarding/forward_messages.h"

namespace sedge::node {

class PeerClock {
  public:
    static constexpr std::uint64_t kDriftShare = 50;
    static constexpr std::uint64_t kRefreshMs = 5'000;
    static constexpr std::uint64_t kUsableMs = 60'000;

    void on_reading(std::uint64_t now_ms, PeerTime reading);
    void forget() { has_reading_ = false; }
    bool is_usable(std::uint64_t now_ms) const { return has_reading_ && now_ms < read_at_ms_ + kUsableMs; }
    bool is_fresh(std::uint64_t now_ms) const { return has_reading_ && now_ms < read_at_ms_ + kRefreshMs; }

    // These two require a reading. The peer's time at this node's `local_ms`, less the reading's transit time:
    PeerTime time_at(std::uint64_t local_ms) const;
    // This node's time by which the peer's clock has surely reached time_at(local_ms).
    std::uint64_t surely_reached_ms(std::uint64_t local_ms) const;

  private:
    bool has_reading_ = false;
    PeerTime reading_;
    std::uint64_t read_at_ms_ = 0;
};

// `time_ms`, moved into the past by as much as two clocks can drift apart from then until `now_ms`.
std::uint64_t less_drift(std::uint64_t time_ms, std::uint64_t now_ms);

}  // namespace sedge::node
