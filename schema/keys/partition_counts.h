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
// A key may lie in any partition. The setting keeps this value when the topic grows.
inline constexpr std::string_view kUnknownGrowth = "unknown";

inline bool names_counts(std::string_view grown_from) {
    return grown_from != kNeverGrown && grown_from != kUnknownGrowth;
}

using PartitionHistory = std::vector<std::uint32_t>;  // rising

std::optional<PartitionHistory> parse_partition_counts(std::string_view text);
// The text fits a setting. Where it would not, it also names the numbers in the smallest gaps.
std::string format_partition_counts(const PartitionHistory& counts);

// The numbers in `grown_from` that are below `partitions`, and then that one.
PartitionHistory partition_counts_of(std::string_view grown_from, std::uint32_t partitions);
// The setting of a topic that grows to `partitions`, and holds the records of topics with these two settings.
std::string merge_grown_from(std::string_view one, std::string_view other, std::uint32_t partitions);

}  // namespace sedge
