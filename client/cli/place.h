// A partition of a topic, and offsets by partition.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "schema/ids.h"

namespace sedge::cli {

using Place = std::pair<std::string, std::uint32_t>;  // topic, partition
using Offsets = std::map<Place, Offset>;

}  // namespace sedge::cli
