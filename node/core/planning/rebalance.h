// Evens out a layout with few moves (docs/design/placement.md).
#pragma once

#include "node/core/planning/layout.h"

namespace sedge::node {

// In this order of importance: spreads each partition over racks, evens out the nodes' bytes, then their numbers of
// replicas, then the partitions that they lead. Leaders change by reordering alone, which copies nothing.
//
// A partition stays as it is if it is moving, or has a replica on a node that is not staying. The result is a fixed
// point: a second call changes nothing.
void rebalance(Layout& layout);

}  // namespace sedge::node
