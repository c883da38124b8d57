#include "node/io/storage/cleaning_plan.h"

#include <catch2/catch.hpp>
#include <random>

using namespace sedge::node;

namespace {

constexpr std::uint64_t kMiB = 1u << 20, kSegment = 64 * kMiB, kFile = 70 * kMiB;

SegmentUse with_living(std::uint64_t living_bytes, std::uint64_t file_bytes = kFile) { return {file_bytes, living_bytes, 0, true}; }

// First segment and count of each row.
std::vector<std::pair<std::size_t, std::size_t>> rows(const std::vector<SegmentUse>& segments, bool disk_full = false) {
    std::vector<std::pair<std::size_t, std::size_t>> out;
    for (const CleaningRow& row : rows_to_clean(segments, kSegment, disk_full)) out.emplace_back(row.first, row.count);
    return out;
}
using Rows = std::vector<std::pair<std::size_t, std::size_t>>;

}  // namespace

TEST_CASE("a segment is copied when most of it is dead", "[cleaning_plan]") {
    CHECK(rows({}) == Rows{});
    CHECK(rows({with_living(kSegment)}) == Rows{});
    CHECK(rows({with_living(kSegment * 2 / 3)}) == Rows{});
    CHECK(rows({with_living(kSegment / 3)}) == Rows{{0, 1}});
    CHECK(rows({with_living(100)}) == Rows{{0, 1}});
    CHECK(rows({with_living(kSegment), with_living(kMiB), with_living(kSegment)}) == Rows{{1, 1}});
}

TEST_CASE("a copy is not copied again", "[cleaning_plan]") {
    for (const std::uint64_t living : {std::uint64_t{100}, kMiB, 5 * kMiB, kSegment})
        CHECK(rows({with_living(living, living + 12'000)}) == Rows{});
}

TEST_CASE("what retention is about to take is waited for, but not on a full disk", "[cleaning_plan]") {
    const std::vector<SegmentUse> segments{{kFile, 20 * kMiB, 10 * kMiB, true}};
    CHECK(rows(segments) == Rows{});
    CHECK(rows(segments, true) == Rows{{0, 1}});
    CHECK(rows({{kFile, 20 * kMiB, kMiB, true}}) == Rows{{0, 1}});
}

TEST_CASE("neighbours become one file, as far as they fit, and the smallest copy comes first", "[cleaning_plan]") {
    CHECK(rows(std::vector<SegmentUse>(5, with_living(kMiB))) == Rows{{0, 5}});
    CHECK(rows(std::vector<SegmentUse>(5, with_living(25 * kMiB))) == Rows{{4, 1}, {0, 2}, {2, 2}});
}

TEST_CASE("small files become one when there are many", "[cleaning_plan]") {
    const auto small = with_living(20'000, 30'000);
    CHECK(rows(std::vector<SegmentUse>(7, small)) == Rows{});
    CHECK(rows(std::vector<SegmentUse>(20, small)) == Rows{{0, 20}});
}

TEST_CASE("a segment that must stay parts the rows", "[cleaning_plan]") {
    std::vector<SegmentUse> segments(5, with_living(kMiB));
    segments[2].may_be_cleaned = false;
    CHECK(rows(segments) == Rows{{0, 2}, {3, 2}});
}

TEST_CASE("whatever happens, cleaning comes to an end and has paid for itself", "[cleaning_plan]") {
    constexpr int kSteps = 300;
    std::mt19937_64 draw(3);
    for (int round = 0; round < 200; ++round) {
        std::vector<SegmentUse> segments;
        std::uint64_t stored = 0, written = 0;
        for (int step = 0; step < kSteps; ++step) {
            // A segment more; some records die.
            const std::uint64_t bytes = draw() % 4 == 0 ? draw() % kMiB : kSegment;
            segments.push_back(with_living(bytes, bytes + 12'000));
            stored += bytes;
            for (SegmentUse& each : segments)
                if (draw() % 8 == 0) each.living_bytes -= each.living_bytes == 0 ? 0 : draw() % each.living_bytes;
            for (auto plan = rows_to_clean(segments, kSegment, false); !plan.empty(); plan = rows_to_clean(segments, kSegment, false)) {
                const CleaningRow& row = plan.front();
                written += row.living_bytes;
                const auto first = segments.begin() + static_cast<std::ptrdiff_t>(row.first);
                segments.insert(segments.erase(first, first + static_cast<std::ptrdiff_t>(row.count)),
                                with_living(row.living_bytes, row.living_bytes + 12'000));
            }
        }
        CHECK(written <= stored + kSteps * kMiB);  // a file less has its worth
    }
}
