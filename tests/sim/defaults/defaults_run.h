// One seed of a site whose topic has only default settings. A group and a link read it, and stay away for longer than
// the default retention. Nodes join, restart, are swapped, drained and removed, and in half of the seeds disks fill up.
//
// What must hold:
// - Each acknowledged record reaches every known reader, or is in the list of losses.
// - While the disks have space, that list stays empty.
// - At rest the topic has a copy on each node, and min_insync=2 with three.
// - Expired records go once they are read, or once the disk is needed.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/link/link_bugs.h"
#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

MeshResult run_defaults(std::uint64_t seed, LinkBug bug, bool is_verbose);
std::span<const LinkBugName> defaults_bugs();
std::span<const std::string_view> defaults_marks();

}  // namespace sedge::sim
