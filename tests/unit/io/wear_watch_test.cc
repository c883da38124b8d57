#include "node/io/wear_watch.h"

#include <catch2/catch.hpp>

namespace sedge::node {

TEST_CASE("wear is noticed only while a node writes much, and stores little of it", "[wear_watch]") {
    WearWatch watch;
    WearWatch::Counts counts;
    const auto is_noticed_after = [&](std::uint64_t pages, std::uint64_t stored_bytes) {
        counts = {counts.at_ms + 60'000, counts.written_bytes + pages * 4096, counts.stored_bytes + stored_bytes};
        watch.update(counts);
        return !watch.problems("n1").empty();
    };
    CHECK(!is_noticed_after(0, 0));
    CHECK(!is_noticed_after(30, 6'000));
    CHECK(!is_noticed_after(10'000, 39'000'000));
    REQUIRE(is_noticed_after(300, 60'000));
    CHECK_THAT(watch.problems("n1").front().message, Catch::Contains("linger=2s"));
    CHECK(!is_noticed_after(30, 60'000));
}

}  // namespace sedge::node
