// How the cursors and origins of `sedge ship` differ from those of links.
#pragma once

#include <string_view>

namespace sedge {

// Their mesh id begins with this, which no real one does.
inline constexpr std::string_view kShippedSourcePrefix = "ship-";

}  // namespace sedge
