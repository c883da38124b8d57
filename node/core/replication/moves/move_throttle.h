// Limits what this node, as a leader, sends to the new replicas of moves until they are in sync.
//
// All moves of one rate share it. Records that are produced during a copy come on top of the rate: the new replica will
// get them anyway once it is in sync, and otherwise a busy partition could never move. Only a few large copies run at a
// time, so that the first moves end early and free their old replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "node/core/replication/stream/catch_up.h"

namespace sedge::node {

class MoveThrottle {
  public:
    using Copy = CatchUp::Follower;

    static constexpr std::size_t kMaxCopies = 8;
    static constexpr std::uint64_t kSmallLogBytes = 64u << 10;  // such a log needs no turn
    static constexpr std::uint64_t kIdleCopyMs = 5'000;         // a copy that stalls for this long lets another begin
    static constexpr std::uint64_t kBurstMs = 200;              // two reviews, so that waiting for one loses nothing
    static constexpr std::size_t kMinPieceBytes = 4096;

    // `rate`: bytes per second; 0 is no limit.
    // How many bytes the copy may be sent at once. 0: it must ask again after the next review.
    std::size_t allowance(std::uint64_t now_ms, const Copy& copy, std::uint64_t rate, std::uint64_t log_bytes);
    void on_sent(std::uint64_t now_ms, const Copy& copy, std::uint64_t rate, std::uint64_t bytes);
    void on_produced(const Copy& copy, std::uint64_t bytes);
    bool has_turn(const Copy& copy) const { return turns_.contains(copy); }

    // Ends the turns that renew() has not named since the last call.
    void begin_review(std::uint64_t now_ms);
    void renew(const Copy& copy);

  private:
    struct Turn {
        std::uint64_t active_ms = 0;
        std::uint64_t produced_bytes = 0;  // that have not been sent on top of the rate yet
        bool is_renewed = true;
    };

    std::map<Copy, Turn> turns_;
    std::map<std::uint64_t, std::uint64_t> paid_until_us_;  // by rate
};

}  // namespace sedge::node
