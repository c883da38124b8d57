// Translates a consumer's regular expression, in the syntax of RE2, into the names and patterns of a native group.
//
// The translation is exact or fails. It takes literal text, escaped punctuation, \Q...\E, ".*", groups, "|", "?",
// classes such as [a-c] and \d, and the anchors "^" and "$". As in Kafka, the expression must match a whole name.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge::gateway::kafka {

// Sorted, and each passes check_subscription(). Alternatives that no topic's name can match are left out.
Result<std::vector<std::string>> patterns_of_regex(std::string_view regex);

}  // namespace sedge::gateway::kafka
