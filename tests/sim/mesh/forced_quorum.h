// A world in which a majority of the voters is lost, an operator forces a quorum, and the lost nodes return. The
// other worlds cannot hold it, because it breaks their promise that committed records never differ.
//
// The lost nodes are down, or go on behind a partition with clients of their own. What must hold:
//  - a quorum is not forced while a majority responds;
//  - a node that is cut off serves its committed records to readers that accept any replica;
//  - the survivors change topics and acknowledge records, and none of that is undone when the others return;
//  - every record that any node has acknowledged is in the log, set aside, or on the disk of a node that has stopped;
//  - a node stops only if a quorum was forced twice, and in the end all replicas are equal.
#pragma once

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

MeshResult run_forced_quorum(const MeshOptions& options);

}  // namespace sedge::sim
