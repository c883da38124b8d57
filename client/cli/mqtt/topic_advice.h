// For a user who names an MQTT topic where a topic belongs.
#pragma once

#include <string>

#include "client/cli/context.h"

namespace sedge::cli {

// Adds to an invalid_topic_name the command that reads `name` as an MQTT topic or filter, if it is one. Asks a node for
// its rules. Any other status comes back unchanged.
Status with_mqtt_advice(const Context& context, Status status, const std::string& name);

}  // namespace sedge::cli
