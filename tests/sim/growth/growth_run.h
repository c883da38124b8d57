// One seed of a compacted topic that gains partitions, while keys are put and deleted and tombstones expire at once.
// Through the faults of three nodes, a get must never return a value that was replaced or deleted.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

enum class GrowthBug : std::uint8_t {
    none,
    forget_growth,  // the topic does not know its earlier numbers of partitions
};

struct GrowthBugName {
    GrowthBug bug;
    std::string_view name;
};
std::span<const GrowthBugName> growth_bugs();

MeshResult run_growth(std::uint64_t seed, GrowthBug bug, bool is_verbose);
std::span<const std::string_view> growth_marks();

}  // namespace sedge::sim
