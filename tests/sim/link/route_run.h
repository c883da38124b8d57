// One run with a drawn topology, drawn options on each link, and drawn operations. Each topic must end with exactly the
// records that some route of links lets reach it, once and in the order of their keys.
#pragma once

#include "tests/sim/link/linked_sites.h"

namespace sedge::sim {

// Throws Violation.
void run_routes(Timeline& time, LinkedSites& world);

}  // namespace sedge::sim
