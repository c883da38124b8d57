#include "schema/keys/partition_counts.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "schema/limits.h"

namespace sedge {
namespace {

TEST_CASE("earlier numbers of partitions survive their text", "[keys]") {
    CHECK(format_partition_counts({}) == kNeverGrown);
    CHECK(format_partition_counts({1, 4, 5, 6}) == "1,4-6");
    CHECK(partition_counts_of("1,4-6", 5) == PartitionHistory{1, 4, 5});
    CHECK(partition_counts_of("", 3) == PartitionHistory{3});
    for (const char* wrong : {"", "0", "2,1", "1,", "3-2", "1-10001", "x", "1,1"})
        CHECK(!parse_partition_counts(wrong));
}

TEST_CASE("the pasts of two topics merge", "[keys]") {
    CHECK(merge_grown_from("2-4", "3,6", 7) == "2-4,6");
    CHECK(merge_grown_from("2-4", "", 4) == "2-3");
    CHECK(merge_grown_from(kNeverGrown, "", 4) == kNeverGrown);
    CHECK(merge_grown_from("2", kUnknownGrowth, 4) == kUnknownGrowth);
}

TEST_CASE("a topic that grows very often forgets no number of partitions", "[keys]") {
    std::string text(kNeverGrown);
    for (std::uint32_t count = 1; count <= 100; ++count)
        text = format_partition_counts(partition_counts_of(text, count * count));
    CHECK(text.size() <= limits::kMaxConfigValueBytes);
    const PartitionHistory counts = parse_partition_counts(text).value_or(PartitionHistory());
    for (std::uint32_t count = 1; count <= 100; ++count) CHECK(std::ranges::binary_search(counts, count * count));
}

}  // namespace
}  // namespace sedge
