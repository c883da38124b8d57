// What clients watch in a topic to notice that it has grown. Internal to libsedge.
#pragma once

#include <cstdint>

#include "schema/ids.h"

namespace sedge {

struct TopicShape {
    TopicId id{};
    std::uint32_t partitions = 0;
};

// Nodes learn of an added partition at slightly different times. Clients retry unknown_partition there for this long.
inline constexpr std::uint64_t kNewPartitionGraceMs = 5'000;

}  // namespace sedge
