// Decides whether a connecting client may leave its will, and closes its connection if not. Pure.
#pragma once

#include <cstdint>

#include "node/gateway/mqtt/client/session_core.h"

namespace sedge::gateway::mqtt {

// By the node's memory, whose total includes the will already. Returns false for a refusal.
bool admit_will(SessionCore& core, std::uint32_t bytes, std::uint64_t user);
// By the user's permissions. Returns false, and the task waits, while those are not known.
bool check_will(SessionCore& core, ByteView packed);

}  // namespace sedge::gateway::mqtt
