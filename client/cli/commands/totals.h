// The totals that `topic list` and `group list` show. A total is absent if a part of it is not known.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "client/admin.h"

namespace sedge::cli {

using Totals = std::vector<std::optional<std::uint64_t>>;

// The bytes of one copy of each topic, in the order of `topics`.
Totals topic_bytes(Admin& admin, const std::vector<TopicInfo>& topics);
// The records between each group's committed offsets and the ends of those partitions, in the order of `groups`.
Totals group_lags(Admin& admin, const std::vector<GroupSummary>& groups);

}  // namespace sedge::cli
