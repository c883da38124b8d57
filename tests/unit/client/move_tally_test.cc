#include "client/cli/scaling/move_tally.h"

#include <catch2/catch.hpp>

namespace sedge::cli {
namespace {

MoveInfo move_at(std::uint32_t partition, std::uint64_t copied, std::uint64_t total, std::string reason = {}) {
    return {"t", PartitionIndex{partition}, {"a"}, {"b"}, "copying", copied, total, std::move(reason)};
}

MovesResponse listing_of(std::vector<MoveInfo> moves) {
    MovesResponse response{std::move(moves)};
    for (const MoveInfo& each : response.moves) {
        ++response.count;
        response.bytes_copied += each.bytes_copied;
        response.bytes_total += each.bytes_total;
    }
    return response;
}

}  // namespace

TEST_CASE("progress does not fall when a move ends or loses its leader", "[move_tally]") {
    MoveTally tally([](const MoveInfo& move) { return move.partition.value < 2; });
    tally.add(0, listing_of({move_at(0, 10, 100), move_at(1, 20, 100), move_at(2, 500, 1'000)}));
    CHECK(tally.progress().done_bytes == 30);
    tally.add(1, listing_of({move_at(1, 0, 0), move_at(2, 600, 1'000)}));
    CHECK(tally.progress().done_bytes == 120);
    CHECK(tally.progress().total_bytes == 200);
    CHECK(tally.open_moves() == 1);
}

TEST_CASE("a reason is reported once, and only if it lasts", "[move_tally]") {
    MoveTally tally([](const MoveInfo&) { return true; });
    const auto reasons_at = [&](std::uint64_t now_ms, const std::string& reason) {
        tally.add(now_ms, listing_of({move_at(0, 0, 1, reason), move_at(1, 0, 1, reason)}));
        return tally.take_new_reasons(now_ms);
    };
    CHECK(reasons_at(0, "no leader").empty());
    CHECK(reasons_at(5'000, "b is dead").empty());
    CHECK(reasons_at(9'000, "b is dead") == std::vector<std::string>{"t/0 waits: b is dead"});
    CHECK(reasons_at(20'000, "b is dead").empty());
}

TEST_CASE("a progress line fits its terminal and carries no control characters", "[move_tally]") {
    const Progress progress{250, 1'000, "ö\x1b[2Jöööö"};
    CHECK_THAT(progress_text("moving", progress, 50, 80),
               Catch::StartsWith("moving [##--------] 25%  250 B of 1.0 ") && Catch::Contains("16 s left"));
    for (std::size_t columns = 1; columns < 120; ++columns) {
        const std::string line = progress_text("moving", progress, 50, columns);
        CHECK(line.size() < columns);
        CHECK(line.find('\x1b') == std::string::npos);
    }
}

}  // namespace sedge::cli
