// How long a group's requests may wait. The coordinator and a node that forwards such a request must agree on it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "schema/limits.h"

namespace sedge::node {

// The member must have time to send its next heartbeat well before its session ends.
constexpr std::uint32_t longest_wait_ms(std::uint32_t session_ms) { return session_ms / 3; }

// Of a classic group. Kafka's clients give up a join after this time.
constexpr std::uint32_t longest_join_wait_ms(std::uint32_t rebalance_ms) {
    return std::min(rebalance_ms, limits::kMaxSessionMs) + 5'000;
}
inline constexpr std::uint32_t kLongestSyncWaitMs = 60'000;

}  // namespace sedge::node
