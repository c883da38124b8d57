// One seed of `sedge ship` on a box that rotates, trims, restores and damages its log, and loses power.
// Each line must be stored once, whole and in order, or `ship` must have said what it could not tell.
#pragma once

#include <span>

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

enum class ShipBug : std::uint8_t {
    none,
    ignore_syncs,
    lose_saves,
    forget_sketches,     // at a restart
    forget_inheritance,  // the same
    ignore_cursor,       // the topic takes any batch
    keep_losses_quiet,
};

struct ShipBugName {
    ShipBug bug;
    std::string_view name;
};
std::span<const ShipBugName> ship_bugs();

MeshResult run_ship(std::uint64_t seed, ShipBug bug, bool is_verbose);
std::span<const std::string_view> ship_marks();

}  // namespace sedge::sim
