// A subscriber to everything that is away during a whole run. Afterwards it tells the order of each MQTT topic's
// messages, which the logs alone do not once messages have moved between them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

using Payloads = std::map<std::string, std::vector<std::string>>;  // by MQTT topic

// Both require a mesh without faults.
void subscribe_auditor(MqttWorld& world);
// Returns once it has got so many messages, or the mesh has been silent for long. Messages of QoS 0 are not kept for
// it.
Payloads read_as_auditor(MqttWorld& world, std::size_t expected);

}  // namespace sedge::sim
