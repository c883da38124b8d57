// An episode of the MQTT simulation in which a topic loses acknowledged records, by an old disk or by `topic recover`,
// and gives their offsets to new ones. The other checks allow no such loss, so it follows their audit.
#pragma once

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

// Throws a Violation unless a persistent subscriber, present or absent, gets all new messages in order, and a new
// subscriber gets the last as the retained one. Requires a mesh of three without faults.
void play_lost_end(MqttWorld& world);

}  // namespace sedge::sim
