// Checks, after a run of the MQTT simulation has settled, that the logs and the retained messages are as MQTT promises.
#pragma once

#include <list>

#include "tests/sim/mqtt/model_device.h"
#include "tests/sim/mqtt/model_watcher.h"

namespace sedge::sim {

// Throws a Violation. Requires subscribe_auditor() before the devices began.
void audit_mqtt(MqttWorld& world, const DeviceStreams& streams, const std::list<ModelDevice>& devices,
                const std::list<ModelWatcher>& watchers);

}  // namespace sedge::sim
