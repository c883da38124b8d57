#include "node/core/replication/stream/catch_up.h"

#include <catch2/catch.hpp>

using namespace sedge;
using namespace sedge::node;

namespace {

CatchUp::Follower follower(std::uint64_t node) { return {NodeId{node}, PartitionId{}}; }

}  // namespace

TEST_CASE("alone, followers that are behind are read for several at once, and on as soon as a piece was sent", "[catch_up]") {
    CatchUp catch_up;
    for (std::uint64_t i = 0; i < CatchUp::kMostTurns + 1; ++i) catch_up.want(follower(i), false);
    for (std::uint64_t i = 0; i < CatchUp::kMostTurns; ++i) CHECK(catch_up.next(10) == follower(i));
    CHECK(!catch_up.next(10));
    CHECK(catch_up.piece_bytes(10, follower(0)) == CatchUp::kPieceBytes);
    catch_up.on_sent(11, follower(2));
    CHECK(catch_up.next(11) == follower(CatchUp::kMostTurns));
    CHECK(catch_up.next_ms() == UINT64_MAX);
}

TEST_CASE("beside live records there is one piece at a time, and a rest after it", "[catch_up]") {
    CatchUp catch_up;
    catch_up.on_live_record(100);
    for (int twice = 0; twice < 2; ++twice)
        for (std::uint64_t i = 1; i <= 2; ++i) catch_up.want(follower(i), false);
    REQUIRE(catch_up.next(100) == follower(1));
    CHECK(catch_up.piece_bytes(100, follower(1)) == CatchUp::kSmallPieceBytes);
    catch_up.on_sent(102, follower(1));
    CHECK(!catch_up.next(102));  // it is not stored yet
    catch_up.end(105, follower(1));
    catch_up.want(follower(1), false);
    const std::uint64_t rested_ms = 105 + 5 * CatchUp::kRestTimes;
    CHECK(!catch_up.next(105));
    CHECK(catch_up.next_ms() == rested_ms);
    CHECK(!catch_up.next(rested_ms - 1));
    CHECK(catch_up.next(rested_ms) == follower(2));  // they take turns
    catch_up.end(rested_ms, follower(2));
    CHECK(catch_up.next(rested_ms) == follower(1));
}

TEST_CASE("who is in sync is read for at once: producers wait for it", "[catch_up]") {
    CatchUp catch_up;
    catch_up.on_live_record(100);
    catch_up.want(follower(1), false);
    catch_up.want(follower(2), false);
    REQUIRE(catch_up.next(100) == follower(1));
    catch_up.want(follower(3), true);
    CHECK(catch_up.next(101) == follower(3));
    CHECK(catch_up.piece_bytes(101, follower(3)) == CatchUp::kPieceBytes);
    catch_up.on_sent(102, follower(3));
    catch_up.end(110, follower(1));
    catch_up.want(follower(3), true);
    CHECK(catch_up.next(111) == follower(3));  // though others rest
}

TEST_CASE("who loses ground against live records is not held up", "[catch_up]") {
    CatchUp catch_up;
    catch_up.on_live_record(100);
    catch_up.want(follower(1), false);
    REQUIRE(catch_up.next(100) == follower(1));
    catch_up.hurry(follower(1));
    catch_up.on_sent(105, follower(1));
    catch_up.want(follower(1), false);
    CHECK(catch_up.next(105) == follower(1));
}

TEST_CASE("a follower that is gone in its turn holds up the others for a while only", "[catch_up]") {
    CatchUp catch_up;
    catch_up.on_live_record(100);
    catch_up.want(follower(1), false);
    catch_up.want(follower(2), false);
    REQUIRE(catch_up.next(100) == follower(1));
    CHECK(catch_up.next_ms() == 100 + CatchUp::kLongestTurnMs);
    CHECK(catch_up.next(100 + CatchUp::kLongestTurnMs) == follower(2));
}
