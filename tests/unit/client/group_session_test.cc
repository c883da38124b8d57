#include "client/consume/group_session.h"

#include <catch2/catch.hpp>

using namespace sedge;

namespace {

constexpr std::uint32_t kSessionMs = 10'000;
constexpr std::uint32_t kMaxPollIntervalMs = 60'000;

GroupSession session() {
    return GroupSession(kSessionMs, kMaxPollIntervalMs, 0, [number = 0]() mutable { return "m" + std::to_string(++number); });
}

GroupHeartbeatResponse told(std::uint64_t epoch, std::size_t partitions) {
    GroupHeartbeatResponse response{epoch, {}};
    for (std::size_t i = 0; i < partitions; ++i) response.partitions.push_back({"t", PartitionIndex{static_cast<std::uint32_t>(i)}, ReadPosition{Offset{7}}});
    return response;
}

}  // namespace

TEST_CASE("a member says which assignment it has acted on", "[group_session]") {
    GroupSession member = session();
    const auto joins = member.next(1'000);
    REQUIRE(joins);
    CHECK(joins->epoch == 0);
    CHECK_FALSE(member.next(2'000));  // one at a time
    member.on_answer(1'100, *joins, {}, told(3, 2));
    CHECK(member.has_news());
    CHECK(member.owns(1'100));
    CHECK_FALSE(member.next(1'200));
    member.acted(member.told().epoch);
    const auto next = member.next(1'200);
    REQUIRE(next);
    CHECK(next->epoch == 3);
    CHECK(next->max_wait_ms > 0);
    member.on_answer(4'500, *next, {}, told(3, 2));
    CHECK_FALSE(member.has_news());
}

// Not from when it was answered: the mesh may have counted from much earlier.
TEST_CASE("what a member was told holds from when it asked", "[group_session]") {
    GroupSession member = session();
    const auto joins = member.next(1'000);
    member.on_answer(9'000, *joins, {}, told(1, 1));
    CHECK(member.owns(10'000));
    CHECK_FALSE(member.owns(1'000 + kSessionMs));
}

TEST_CASE("a member that was put out owns nothing, and joins under another name", "[group_session]") {
    GroupSession member = session();
    member.on_answer(1'000, *member.next(1'000), {}, told(1, 1));
    member.acted(member.told().epoch);
    const auto late = member.next(2'000);
    REQUIRE(late);
    member.on_answer(2'100, *late, {ErrorCode::unknown_member, ""}, {});
    CHECK_FALSE(member.owns(2'100));
    CHECK(member.told().partitions.empty());
    const auto again = member.next(2'100);
    REQUIRE(again);
    CHECK(again->epoch == 0);
    CHECK(again->member != late->member);
}

TEST_CASE("a refused heartbeat is not repeated until the application has seen the refusal", "[group_session]") {
    GroupSession member = session();
    member.on_answer(1'000, *member.next(1'000), {ErrorCode::not_authorized, "no"}, {});
    CHECK_FALSE(member.next(9'000));
    CHECK(member.take_refusal().code == ErrorCode::not_authorized);
    CHECK(member.take_refusal().ok());
    const auto again = member.next(9'000);
    REQUIRE(again);
    member.on_answer(9'000, *again, {ErrorCode::unknown_member, ""}, {});
    CHECK(member.failure().code == ErrorCode::not_authorized);
    member.on_answer(9'000, *member.next(9'000), {}, told(1, 1));
    CHECK(member.failure().ok());
}

TEST_CASE("a heartbeat that fails is sent again, and ends nothing by itself", "[group_session]") {
    GroupSession member = session();
    member.on_answer(1'000, *member.next(1'000), {}, told(1, 1));
    member.acted(member.told().epoch);
    member.on_answer(2'000, *member.next(1'500), {ErrorCode::not_leader, "moves"}, {});
    CHECK(member.failure().code == ErrorCode::not_leader);
    CHECK(member.owns(2'000));
    CHECK_FALSE(member.next(2'000));
    CHECK(member.next(member.next_ms()));
}

// It reads what the older answer gave it by then, and may commit there only if it says so.
TEST_CASE("a member that acts slowly says what it has acted on, not what is the newest", "[group_session]") {
    GroupSession member = session();
    member.on_answer(1'000, *member.next(1'000), {}, told(1, 2));
    const auto meanwhile = member.next(member.next_ms());
    REQUIRE(meanwhile);
    member.on_answer(3'100, *meanwhile, {}, told(2, 1));
    member.acted(1);
    CHECK(member.acted_on() == 1);
    CHECK(member.has_news());
    CHECK(member.next(3'200)->epoch == 1);
}

TEST_CASE("a member whose application hangs leaves, and joins again with the next poll", "[group_session]") {
    GroupSession member = session();
    member.on_answer(1'000, *member.next(1'000), {}, told(1, 1));
    member.acted(1);
    CHECK_FALSE(member.on_poll(2'000));
    member.on_answer(61'900, *member.next(61'900), {}, told(1, 1));
    const auto leaves = member.next(62'000);
    REQUIRE(leaves);
    CHECK(leaves->leaves);
    CHECK_FALSE(member.owns(62'000));  // others may, from now on
    member.on_answer(62'100, *leaves, {}, {});
    CHECK_FALSE(member.next(1'000'000));
    CHECK(member.on_poll(1'000'000));
    const auto joins = member.next(1'000'000);
    REQUIRE(joins);
    CHECK(joins->epoch == 0);
    CHECK(joins->member != leaves->member);
}
