// The numbers of partitions that a topic has had. The topic setting grown_from holds the earlier ones, such as "1,4-6".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sedge {

inline constexpr std::string_view kGrownFrom = "grown_from";
inline constexpr std::string_view kNeverGrown = "none";

using PartitionCounts = std::vector<std::uint32_t>;  // rising

std::optional<PartitionCounts> parse_partition_counts(std::string_view text);
// The text fits a setting. Where it would not, it also names the numbers in the smallest gaps.
std::string format_partition_counts(const PartitionCounts& counts);

// The numbers in `grown_from` that are below `partitions`, and then that one.
PartitionCounts partition_counts_of(std::string_view grown_from, std::uint32_t partitions);

}  // namespace sedge
