// One seed of the MQTT simulation: devices and nodes under faults, and then an audit of what MQTT promises.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/mesh/mesh_run.h"
#include "tests/sim/mqtt/mqtt_bugs.h"

namespace sedge::sim {

MeshResult run_mqtt(std::uint64_t seed, MqttBug bug, bool is_verbose);

// What must have happened at least once over the seeds that CI runs.
std::span<const std::string_view> mqtt_marks();

}  // namespace sedge::sim
