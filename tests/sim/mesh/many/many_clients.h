// Clients that use produce_many and fetch_many. Each bundles ordinary simulated clients: it sends their requests as the
// parts of one, and hands each its part of the response. Every promise that holds for a single request is thus checked.
#pragma once

#include <memory>
#include <vector>

#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

// Adds two producers and two consumers, each for all partitions of all topics.
void add_many_clients(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                      const std::vector<MeshTopic>& topics, MeshBug bug);

}  // namespace sedge::sim
