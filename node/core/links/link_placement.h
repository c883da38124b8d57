// Chooses the node that runs all links of a mesh, so that priorities hold for the uplink as a whole.
//
// The choice needs only gossip: links go on without a majority of the voters, as far as their topics do. Nodes that
// disagree about who lives may choose differently, which the receivers' cursors make harmless.
#pragma once

#include <string_view>

#include "node/core/membership/membership.h"

namespace sedge::node {

// With this label an operator marks the nodes that can reach the far meshes.
inline constexpr std::string_view kUplinkLabel = "uplink";

// The living member with the first name. Members with kUplinkLabel come before the others, and retiring members and
// witnesses after them.
const Member& choose_link_runner(const Membership& membership);

}  // namespace sedge::node
