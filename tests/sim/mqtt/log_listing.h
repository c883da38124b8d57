// Shows what a failed run has stored: its messages, and the sessions' log.
#pragma once

#include <array>

#include "tests/sim/link/site_world.h"

namespace sedge::sim {

// The topics that the rules of a run name.
inline constexpr std::array<const char*, 4> kMessageTopics{"mqtt", "exact", "status", "moved"};

void note_mqtt_logs(SiteWorld& world);

}  // namespace sedge::sim
