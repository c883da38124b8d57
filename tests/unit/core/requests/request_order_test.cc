// The pure parts that order a sender's requests and read another node's clock.
#include <catch2/catch.hpp>

#include "node/core/groups/commit_order.h"
#include "node/core/requests/forwarding/peer_clock.h"

namespace sedge::node {
namespace {

TEST_CASE("a request passes if it is in order on its connection, or was sent after the last one", "[request_order]") {
    SenderOrder order;
    CHECK(order.admits(9'000, {1, 5, 10}));
    order.on_applied(9'000, {1, 5, 10});
    CHECK(order.admits(9'001, {1, 5, 10}));
    CHECK(order.admits(9'001, {1, 6, 10}));
    CHECK_FALSE(order.admits(9'001, {1, 4, 10}));
    CHECK_FALSE(order.admits(9'001, {2, 1, 8'000}));
    CHECK(order.admits(60'000, {2, 1, 9'001}));
    CHECK(order.admits(9'001, {}));
    order.on_applied(60'000, {2, 1, 9'001});
    CHECK_FALSE(order.admits(60'001, {1, 6, 10}));
}

TEST_CASE("only a prompt request may miss the last one's time, and only by a little", "[request_order]") {
    const SenderOrder order(9'000);
    CHECK(order.admits(9'010, {2, 1, 8'990}));
    CHECK_FALSE(order.admits(8'991 + SenderOrder::kPromptMs, {2, 1, 8'990}));
    CHECK_FALSE(order.admits(9'010, {2, 1, 8'999 - SenderOrder::kSlackMs}));
}

TEST_CASE("commits are ordered for each member, and without one for each client and partition", "[request_order]") {
    const auto commit = [](std::string_view member, std::uint32_t partition) {
        return CommitOffsetsRequest{"g", member, 0, {{"t", PartitionIndex{partition}, Offset{1}}}};
    };
    const RequestStamp old{2, 1, 100};
    CommitOrder order;
    order.on_applied(5'000, {1, 1, 100}, commit("m", 0));
    order.on_applied(5'000, {1, 2, 100}, commit("", 0));
    CHECK(order.check(6'000, old, commit("m", 1), false).code == ErrorCode::out_of_order_sequence);
    CHECK(order.check(6'000, old, commit("other", 0), false).ok());
    CHECK_FALSE(order.check(6'000, old, commit("", 0), false).ok());
    CHECK(order.check(6'000, old, commit("", 1), false).ok());
    CHECK(order.check(6'000, {2, 1, 100, 7}, commit("", 0), false).ok());
}

TEST_CASE("a forgotten sender's old commit is still rejected", "[request_order]") {
    const auto commit = [](std::string_view member) { return CommitOffsetsRequest{"g", member, 0, {}}; };
    CommitOrder order(0, 2);
    order.on_applied(1'000, {1, 1, 1}, commit("a"));
    order.on_applied(2'000, {2, 1, 1}, commit("b"));
    order.on_applied(3'000, {3, 1, 1}, commit("c"));
    CHECK_FALSE(order.check(4'000, {9, 1, 500}, commit("a"), false).ok());
    CHECK(order.check(4'000, {9, 1, 2'500}, commit("a"), false).ok());
    CHECK(order.check(4'000, {3, 2, 1}, commit("c"), false).ok());
}

TEST_CASE("a delayed reading does not set a peer's clock back, but a new incarnation does", "[request_order]") {
    PeerClock clock;
    CHECK_FALSE(clock.is_usable(0));
    clock.on_reading(1'000, {7, 500'000});
    CHECK(clock.time_at(2'000) == PeerTime{7, 501'000});
    CHECK(clock.surely_reached_ms(51'000) >= 52'000);  // the peer's clock may be 2 % slow
    clock.on_reading(6'000, {7, 501'000});
    CHECK(clock.time_at(6'000).ms > 504'800);
    CHECK(clock.time_at(6'000).ms <= 504'900);
    clock.on_reading(7'000, {8, 20});
    CHECK(clock.time_at(7'000) == PeerTime{8, 20});
    CHECK(clock.time_at(0).ms == 0);
    CHECK_FALSE(clock.is_usable(7'000 + PeerClock::kUsableMs));
}

TEST_CASE("a forwarded request without a deadline has the header of release 0.2", "[request_order]") {
    CHECK(encode_forward_header({5}).size() == 8);
    for (const ForwardHeader& each : {ForwardHeader{5}, ForwardHeader{0, PeerTime{}},
                                      ForwardHeader{UINT64_MAX, PeerTime{3, 4}, {5, 6, 7, 8, true}}}) {
        CHECK(decode_forward_header(encode_forward_header(each)) == each);
    }
    CHECK_FALSE(decode_forward_header(encode_clock_reading({1, 2})));
}

TEST_CASE("a forwarded request keeps its fence, with a user and without one", "[request_order]") {
    for (const std::uint64_t user : {0U, 9U}) {
        ForwardHeader header{1, PeerTime{3, 4}};
        header.stamp.user = user;
        header.stamp.fence = {77, 20, StampedFence::kEndsTerm, true};
        CHECK(decode_forward_header(encode_forward_header(header)) == header);
    }
}

}  // namespace
}  // namespace sedge::node
