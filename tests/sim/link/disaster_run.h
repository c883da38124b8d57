// A site and a hub of three nodes each, whose operators meet the disasters of the manual, at either end of a link and
// also while it is idle: a full disk, and either lost records with `topic recover` and `force-quorum`, or deleted
// sources, or a source that drops its oldest records.
//
// What must hold: the target gets what the source has, once and in order. The link reports each acknowledged record
// that is in neither, and ends every stall by itself.
#pragma once

#include "tests/sim/link/linked_sites.h"

namespace sedge::sim {

void run_disasters(Timeline& time, LinkedSites& world);

}  // namespace sedge::sim
