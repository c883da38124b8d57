// Finds the topics that the members of a native group subscribe to, by name or by pattern.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "node/core/groups/consumer_group.h"
#include "node/core/log/catalogue.h"

namespace sedge::node {

// Different patterns in one group. Each may have to be compared with every topic.
inline constexpr std::size_t kMaxGroupPatterns = 64;

std::size_t count_patterns(const GroupMembers& members);

// The views point into `topics`.
PatternMatches match_patterns(const Catalogue& topics, const GroupMembers& members);

// Estimates the comparisons that match_patterns() makes.
std::size_t matching_cost(const Catalogue& topics, const GroupMembers& members);

}  // namespace sedge::node
