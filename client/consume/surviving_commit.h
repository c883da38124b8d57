// Finds what a group has committed in a log that was replaced under its member. Internal to libsedge.
#pragma once

#include <optional>
#include <string_view>

#include "client/consumer.h"
#include "client/net/connection.h"

namespace sedge {

// The group's commit, if it lies within the offsets that the reader has gone back over, and its epoch shows that it
// belongs to the present log. Also nullopt if the mesh does not respond in time.
std::optional<ReadPosition> surviving_commit(Connection& connection, std::string_view group,
                                             const ConsumerProblem& gap);

}  // namespace sedge
