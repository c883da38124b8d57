// A token bucket that several flows share fairly. A flow is one direction of one connection, of any protocol. Pure.
//
// Invariants:
//  - In any period the flows together transfer at most the rate for that period, plus one second's worth.
//  - A flow that finds the bucket empty waits in a queue, and nobody overtakes it. The queue is served in turns of
//  equal
//    size, so a connection with little to say is not starved by the bulk transfers of the others.
//  - The limiter knows bytes, not messages. A message of any size passes, a piece at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <vector>

namespace sedge::node {

class RateLimiter {
  public:
    using Flow = std::uint64_t;
    static constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
    // While has_waiting(), the owner calls grant() at about this interval.
    static constexpr std::uint64_t kGrantIntervalMs = 10;

    // 0 is no limit. The bucket starts full when a limit is first set.
    void set_rate(std::uint64_t bytes_per_second, std::uint64_t now_ms);
    bool is_limited() const { return rate_ != 0; }

    // How many bytes the flow may transfer now. After 0 the flow waits until grant() names it.
    std::uint64_t allowance(Flow flow, std::uint64_t now_ms);
    // `bytes` is at most the last allowance, and no other flow has asked since.
    void on_transferred(Flow flow, std::uint64_t bytes);
    void on_closed(Flow flow);

    bool has_waiting() const { return !waiting_.empty(); }
    // Divides the bucket among the flows that have waited longest, and returns them. The rest of earlier grants
    // first returns to the bucket.
    std::vector<Flow> grant(std::uint64_t now_ms);

  private:
    void refill(std::uint64_t now_ms);
    void revoke_all_grants();
    std::uint64_t free_bytes() const;
    std::uint64_t smallest_grant_bytes() const;

    std::uint64_t rate_ = 0;
    std::uint64_t millibytes_ = 0;  // in the bucket, including the granted bytes; a millisecond adds `rate_`
    std::uint64_t refilled_ms_ = 0;
    std::uint64_t granted_bytes_ = 0;
    std::map<Flow, std::uint64_t> grants_;
    std::deque<Flow> waiting_;
};

}  // namespace sedge::node
