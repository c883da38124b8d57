// One run in which a site's history forks: it is cloned, put back from an older disk, and restored into a new mesh.
// The hub must end with every record of every living branch, once and in the branch's order.
#pragma once

#include "tests/sim/link/linked_sites.h"

namespace sedge::sim {

// Throws Violation.
void run_forks(Timeline& time, LinkedSites& world);

}  // namespace sedge::sim
