// A link keeps the order within a topic, and a rule moves an MQTT topic to another one.
#pragma once

#include "client/cli/backup/mesh_calls.h"

namespace sedge::cli {

// After a change of rules: names each pushing link that has a lag.
void warn_of_overtaking(backup::MeshCalls& calls);

}  // namespace sedge::cli
