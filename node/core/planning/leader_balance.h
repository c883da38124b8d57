// Evens out the preferred leaders by reordering replicas, which copies nothing.
#pragma once

#include "node/core/planning/layout.h"

namespace sedge::node {

// Afterwards no reordering of movable partitions would make the nodes' numbers of leaders more even.
void balance_leaders(Layout& layout);

}  // namespace sedge::node
