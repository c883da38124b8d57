// The part of cluster_health that a user with limited permissions may see.
#pragma once

#include <functional>
#include <string_view>

#include "schema/response.h"

namespace sedge::node {

// Keeps the problems of nodes and of the mesh, and those of partitions whose topic passes `may_see_topic`. Any other
// kind is left out, so that a new kind reveals no topic by mistake. One entry of the kind hidden_problems stands for
// those that need action.
ClusterHealthResponse visible_health(ClusterHealthResponse health,
                                     const std::function<bool(std::string_view)>& may_see_topic);

}  // namespace sedge::node
