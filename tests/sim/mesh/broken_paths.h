// The scenario `broken_paths`. Paths between nodes break, in one direction or both, while one node still reaches all
// the others. Then every node must take and deliver records, the leaders must come to rest, and health must name the
// paths. After the repair, all nodes must be healthy again.
#pragma once

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

MeshResult run_broken_paths(const MeshOptions& options);

}  // namespace sedge::sim
