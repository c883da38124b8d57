// Replicas of one partition on nodes 1, 2 and 3.
#pragma once

#include "node/core/log/partition_register.h"

namespace sedge::node {

inline const Replica kA{NodeId{1}, LogId{10}};
inline const Replica kB{NodeId{2}, LogId{20}};
inline const Replica kC{NodeId{3}, LogId{30}};

}  // namespace sedge::node
