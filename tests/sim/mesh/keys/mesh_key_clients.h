// Clients that compete for a few keys of a compacted topic, among the records of the ordinary producers.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "tests/sim/mesh/keys/key_history.h"
#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

inline constexpr std::array kContestedKeys{"lock/a", "lock/b"};

void add_key_clients(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                     const MeshTopic& topic, KeyHistory& history, MeshBug bug);

}  // namespace sedge::sim
