// One seed of a site whose link pushes to and pulls from a model of Kafka (odd seeds) or of an MQTT broker, under
// faults on both sides and on the line. In the calm each side must have the other's records, in order and as often as
// the link says. In some seeds the far side's bytes are garbled instead, and the link only has to survive.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/far/far_bug.h"
#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

struct FarBugName {
    FarBug bug;
    std::string_view name;
};
std::span<const FarBugName> far_bugs();

MeshResult run_far(std::uint64_t seed, FarBug bug, bool is_verbose);
std::span<const std::string_view> far_marks();

}  // namespace sedge::sim
