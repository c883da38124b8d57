// One seed of the link simulator: a hub and one or two sites with links to it, writers, faults, and then a calm in
// which the links must finish and fall quiet.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/link/link_bugs.h"
#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

MeshResult run_links(std::uint64_t seed, LinkBug bug, bool is_verbose);

// What must have happened at least once in a few dozen seeds.
std::span<const std::string_view> link_marks();

}  // namespace sedge::sim
