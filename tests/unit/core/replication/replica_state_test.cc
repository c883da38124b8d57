// The owners of a replicated partition's state, each alone.
#include <catch2/catch.hpp>

#include "node/core/log/replica_role.h"

namespace sedge::node {
namespace {

constexpr LogId kFollowerLog{7};
constexpr std::uint64_t kFollowerNonce = 11;

Progress report_up_to(std::uint64_t end) { return {{}, {}, kFollowerLog, Offset{end}, Offset{end}}; }

}  // namespace

TEST_CASE("a follower's records change lanes only with nothing in flight") {
    FollowerProgress progress;
    progress.begin_probing(0, kFollowerLog, kFollowerNonce, Offset{});
    REQUIRE(progress.choose_lane(0, true));
    CHECK(progress.lane() == Lane::peer);  // the response to Follow may still be on its way
    progress.on_sent(Offset{1}, 10, {});
    progress.on_report(0, report_up_to(0));
    CHECK_FALSE(progress.choose_lane(0, true));
    progress.keep_peer_lane(0);
    CHECK(progress.choose_lane(0, true));
    CHECK(progress.lane() == Lane::peer);

    progress.on_report(0, report_up_to(1));
    CHECK(progress.take_acknowledged(Offset{1}) == 10U);
    REQUIRE(progress.choose_lane(0, true));
    progress.on_sent(Offset{2}, 10, {});
    CHECK(progress.current_lane() == Lane::stream);
    CHECK_FALSE(progress.choose_lane(0, false));
}

TEST_CASE("only a request that is still unanswered counts as repeated") {
    FollowerProgress progress;
    progress.begin_probing(0, kFollowerLog, kFollowerNonce, Offset{3});
    progress.on_sent(Offset{5}, 10, {});
    CHECK(progress.is_repeated(1'000, kFollowerLog, kFollowerNonce, Offset{3}));
    CHECK_FALSE(progress.is_repeated(1'000, kFollowerLog, kFollowerNonce + 1, Offset{3}));
    progress.on_report(0, report_up_to(3));
    CHECK_FALSE(progress.is_repeated(1'000, kFollowerLog, kFollowerNonce, Offset{3}));
    progress.rewind();
    CHECK(progress.next() == Offset{3});
    CHECK(progress.in_flight_bytes() == 0);
}

TEST_CASE("a transfer can be cancelled until the leader has resigned") {
    TransferState transfer;
    transfer.request(TransferState::Purpose::preferred_leader);
    transfer.begin_draining(5);
    transfer.cancel();
    CHECK(transfer.is_idle());
    transfer.begin_draining(8);
    transfer.resign(9);
    transfer.cancel();
    CHECK(transfer.has_resigned());
    CHECK(transfer.since_ms() == 8);
}

TEST_CASE("a follower stores nothing until its log is compared") {
    FollowerRole follower(0, Offset{9});
    follower.suspend();
    CHECK_FALSE(follower.has_rejoined());
    follower.on_rejoined(Offset{4});
    CHECK(follower.is_storing());
    CHECK(follower.durable_end() == Offset{4});
    follower.suspend();
    CHECK(follower.has_rejoined());
    CHECK_FALSE(follower.is_storing());
}

TEST_CASE("a candidate proposes one change at a time, and pauses between them") {
    Candidacy candidacy;
    REQUIRE(candidacy.may_propose(100));
    candidacy.pause(100);
    candidacy.begin_proposal();
    CHECK_FALSE(candidacy.may_propose(100'000));
    candidacy.end_proposal();
    CHECK(candidacy.was_read());
    CHECK_FALSE(candidacy.may_propose(101));
    CHECK(candidacy.may_propose(100 + mesh_limits::kAskAgainMs));
}

}  // namespace sedge::node
