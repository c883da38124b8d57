// Backs a simulated mesh up, and restores it onto new nodes as `sedge restore` does.
#pragma once

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

// Requires a mesh to which nobody writes.
void restore_onto_new_mesh(MqttWorld& world);

}  // namespace sedge::sim
