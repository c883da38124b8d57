#include "node/io/os/segment_size.h"

#include <algorithm>
#include <catch2/catch.hpp>

using namespace sedge::node;

TEST_CASE("segments follow the size of the disk, within bounds", "[segment_size]") {
    constexpr std::uint64_t kMiB = 1u << 20, kGiB = 1u << 30;
    CHECK(segment_bytes_for(0) == 16 * kMiB);
    CHECK(segment_bytes_for(kGiB) == 16 * kMiB);
    CHECK(segment_bytes_for(8 * kGiB) == 81 * kMiB);
    CHECK(segment_bytes_for(16 * kGiB) == std::min(163 * kMiB, kLargestSegmentBytes));
    CHECK(segment_bytes_for(1000 * kGiB) == std::min(256 * kMiB, kLargestSegmentBytes));
    CHECK(segment_bytes_in("/") >= 16 * kMiB);
}
