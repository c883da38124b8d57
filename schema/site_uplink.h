// The link that `sedge site join` makes from a ticket (docs/design/sites.md).
#pragma once

#include <string_view>

#include "schema/links.h"

namespace sedge {

// All sites share these two topics of the hub. A key begins with its site's name.
inline constexpr std::string_view kUpTopic = "sites.up", kDownTopic = "sites.down";
inline constexpr std::string_view kUplinkName = "hub";

inline bool is_uplink(const LinkDefinition& link) {
    return link.name == kUplinkName && !link.key_prefix.empty() && link.as == kUpTopic;
}

}  // namespace sedge
