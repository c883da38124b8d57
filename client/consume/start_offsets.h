// Where reading begins. Internal to libsedge.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/net/connection.h"
#include "client/consumer.h"

namespace sedge {

// The offsets that the assignments' starts stand for, in their order: all questions to the mesh at once. A partition that nobody leads fails alone,
// after `timeout_ms`. `node`: who answered last, or refused first.
std::vector<Result<Offset>> start_offsets(Connection& connection, const std::vector<Assignment>& assignments, std::uint32_t timeout_ms,
                                          std::string* node = nullptr, bool any_replica = false, Isolation isolation = Isolation::committed);

}  // namespace sedge
