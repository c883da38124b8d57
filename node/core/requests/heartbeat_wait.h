// How long a group heartbeat may wait. The coordinator and a node that forwards the heartbeat must agree on it.
#pragma once

#include <cstdint>

namespace sedge::node {

// The member must have time to send its next heartbeat well before its session ends.
constexpr std::uint32_t longest_wait_ms(std::uint32_t session_ms) { return session_ms / 3; }

}  // namespace sedge::node
