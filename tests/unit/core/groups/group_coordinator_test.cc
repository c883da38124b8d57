#include "node/core/groups/group_coordinator.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/unit/core/support/coordinator_world.h"

namespace sedge::node::coordinator_test {

TEST_CASE("a coordinator that has not heard of a topic yet keeps what is committed there", "[group_coordinator]") {
    Coordinating node;
    const TopicDescription fresh = described("fresh");
    node.topics.add(fresh);
    REQUIRE(node.error_of(commits("", 0, {{"fresh", {}, Offset{7}}})) == ErrorCode::ok);
    node.topics.remove(fresh.id);
    node.fail_over();
    node.pass(1'000);
    node.topics.add(fresh);
    node.pass(1'000);
    const auto told = node.told(joins("a", {"fresh"}));
    REQUIRE(told.partitions.size() == 1);
    CHECK(told.partitions.front().committed == ReadPosition{Offset{7}});
}

TEST_CASE("a group starts at offset 0 in partitions that were added after it began to read", "[group_coordinator]") {
    const bool fails_over = GENERATE(false, true);
    Coordinating node;
    Topic& topic = node.topics.add(described("t", 2));
    SECTION("with a member that never commits") { node.told(joins("a", {"t"})); }
    SECTION("with a member that first commits afterwards") {
        const auto epoch = node.told(joins("a", {"t"})).epoch;
        node.topics.alter(topic, described("t", 3));
        REQUIRE(node.error_of(commits("a", epoch, {{"t", {}, Offset{7}}})) == ErrorCode::ok);
    }
    SECTION("without members") { REQUIRE(node.error_of(commits("", 0, {{"t", {}, Offset{7}}})) == ErrorCode::ok); }
    node.topics.alter(topic, described("t", 4));
    if (fails_over) node.fail_over();
    node.pass(100);

    const auto told = node.told(joins("a", {"t"}));
    REQUIRE(told.partitions.size() == 4);
    CHECK(told.partitions[1].committed == std::nullopt);
    CHECK(told.partitions[2].committed == ReadPosition{});
    CHECK(told.partitions[3].committed == ReadPosition{});
    for (const OwnedPartition& each : node.told(joins("b", {"t"}, "later")).partitions) CHECK(each.committed == std::nullopt);

    ConsumerGroups restored;
    GroupCoordinator::SnapshotCursor cursor;
    while (const auto record = node.coordinator->next_of_snapshot(cursor)) REQUIRE(apply_group_record(restored, record->group, record->value));
    if (!restored.at("g").committed.empty()) CHECK(restored.at("g").first_partitions.at(topic.description.id) == 2);
}

TEST_CASE("the offsets of a deleted topic are forgotten in the end", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.offsets = 1;
    Coordinating node(limits);
    node.topics.add(described("old"));
    node.topics.add(described("new"));
    REQUIRE(node.error_of(commits("", 0, {{"old", {}, Offset{7}}})) == ErrorCode::ok);
    CHECK(node.error_of(commits("", 0, {{"new", {}, Offset{7}}})) == ErrorCode::invalid_config);
    node.topics.remove(described("old").id);
    SECTION("by the coordinator that sees it go") {}
    SECTION("by the next one") { node.fail_over(); }
    node.pass(100);
    node.pass(10 * kMinuteMs);
    CHECK(!node.coordinator->groups().empty());  // the topic may only be late
    node.coordinator->on_topics_confirmed();
    node.pass(kMinuteMs);
    CHECK(node.coordinator->groups().empty());
    CHECK(node.error_of(commits("", 0, {{"new", {}, Offset{7}}})) == ErrorCode::ok);
}

TEST_CASE("a topic that is made while many groups follow another change reaches them all", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("large", 10'000));
    for (const char* group : {"a", "b", "c"}) {
        REQUIRE(node.error_of(joins("m", {"large", "late"}, group)) == ErrorCode::ok);
        node.pass(100);
    }
    node.topics.add(described("other"));
    node.pass(100);  // some of them
    node.topics.add(described("late"));
    for (int i = 0; i < 5; ++i) node.pass(100);
    for (const auto& [name, group] : node.coordinator->groups()) CHECK(group.members.by_id.at("m").assigned.size() == 10'001);
}

TEST_CASE("a commit that names a partition twice does not go back", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.offsets = 1;
    Coordinating node(limits);
    node.topics.add(described("t"));
    CHECK(node.error_of(commits("", 0, {{"t", {}, Offset{9}}, {"t", {}, Offset{5}}})) == ErrorCode::ok);
    CHECK(node.coordinator->groups().at("g").committed.begin()->second == ReadPosition{Offset{9}});
}

TEST_CASE("the epoch before a committed offset is kept with it", "[group_coordinator]") {
    Coordinating node(kRoomy);
    node.topics.add(described("t"));
    const auto committed = [&] { return node.coordinator->groups().at("g").committed.begin()->second; };
    CHECK(node.error_of(commits("", 0, {{"t", {}, Offset{9}, Epoch{4}}})) == ErrorCode::ok);
    CHECK(committed() == ReadPosition{Offset{9}, Epoch{4}});
    CommitOffsetsRequest forced = commits("", 0, {{"t", {}, Offset{9}}});  // a user who knows that other records are there now
    CHECK(node.error_of(forced) == ErrorCode::ok);
    CHECK(committed().last_epoch == Epoch{4});
    forced.rewind = true;
    CHECK(node.error_of(forced) == ErrorCode::ok);
    CHECK(committed() == ReadPosition{Offset{9}});
}

TEST_CASE("who has committed an offset may always commit the next one", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.offsets = 2;
    Coordinating node(limits);
    node.topics.add(described("t", 3));
    for (std::uint32_t i = 0; i < 2; ++i) REQUIRE(node.error_of(commits("", 0, {{"t", PartitionIndex{i}, Offset{1}}})) == ErrorCode::ok);
    CHECK(node.error_of(commits("", 0, {{"t", PartitionIndex{2}, Offset{1}}})) == ErrorCode::invalid_config);
    CHECK(node.error_of(commits("", 0, {{"t", PartitionIndex{1}, Offset{2}}})) == ErrorCode::ok);
}

TEST_CASE("topics that nobody has made take room, too", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.partitions = 3;
    Coordinating node(limits);
    CHECK(node.error_of(joins("a", {std::string(250, 'x')})) == ErrorCode::invalid_topic_name);
    CHECK(node.error_of(joins("a", {"x", "y"})) == ErrorCode::ok);
    CHECK(node.error_of(joins("b", {"x", "y"})) == ErrorCode::busy);
    CHECK(node.error_of(leaves("a")) == ErrorCode::ok);
    CHECK(node.error_of(joins("b", {"x", "y"})) == ErrorCode::ok);
}

TEST_CASE("members that join a large group at once do not keep all others waiting", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("t", 10'000));
    REQUIRE(node.error_of(joins("a", {"t"})) == ErrorCode::ok);
    REQUIRE(node.error_of(joins("b", {"t"})) == ErrorCode::ok);
    CHECK(node.error_of(joins("c", {"t"})) == ErrorCode::busy);
    CHECK(node.error_of(has_acted("b", 2)) == ErrorCode::ok);
    REQUIRE(node.coordinator->next_tick_ms() <= node.now_ms + 100);
    node.pass(100);
    CHECK(node.error_of(joins("c", {"t"})) == ErrorCode::ok);
}

TEST_CASE("who could not join at once can do so soon, even if nothing else happens", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("t", 10'000));
    for (const char* member : {"a", "b", "c"}) {
        REQUIRE(node.error_of(joins(member, {"t"})) == ErrorCode::ok);
        node.pass(100);
    }
    for (const char* member : {"a", "b"}) REQUIRE(node.error_of(leaves(member)) == ErrorCode::ok);
    REQUIRE(node.error_of(joins("d", {"t"})) == ErrorCode::busy);
    CHECK(node.coordinator->next_tick_ms() <= node.now_ms + 100);
    node.pass(100);
    CHECK(node.error_of(joins("d", {"t"})) == ErrorCode::ok);
}

TEST_CASE("a member that cannot be put out yet still is one, and goes later", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("t", 4));
    node.told(joins("a", {"t"}));
    node.pass(9'000);
    node.told(joins("b", {"t"}));
    CHECK(node.error_of(leaves("a"), kCannotStore) == ErrorCode::busy);
    node.pass(1'100, kCannotStore);
    CHECK(node.owned_by("a") == 2);
    node.pass(100);
    CHECK(node.owned_by("b") == 4);
    CHECK(node.error_of(leaves("a")) == ErrorCode::ok);
}

TEST_CASE("what a dead member read goes to the others, even where there is no room for more", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.partitions = 10;
    Coordinating node(limits);
    node.topics.add(described("t", 4));
    node.told(joins("a", {"t", "large"}));
    node.pass(9'000);
    node.told(joins("b", {"t", "large"}));
    node.topics.add(described("large", 1'000));
    node.pass(1'100);
    CHECK(node.owned_by("b") == 4);
}

TEST_CASE("partitions that there was no room for are shared out once there is", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.partitions = 10;
    Coordinating node(limits);
    node.topics.add(described("other", 6));
    GroupHeartbeatRequest other = joins("m", {"other"});
    other.group = "other";
    node.told(other);
    node.told(joins("a", {"t"}));
    node.topics.add(described("t", 4));
    node.pass(100);
    CHECK(node.owned_by("a") == 0);
    other.leave = true;
    CHECK(node.error_of(other) == ErrorCode::ok);
    CHECK(node.coordinator->next_tick_ms() <= node.now_ms + 100);
    node.pass(100);
    CHECK(node.owned_by("a") == 4);
}

TEST_CASE("room that comes back is shared out to all groups, however many partitions there are", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.partitions = 30'014;
    Coordinating node(limits);
    node.topics.add(described("large", 10'000));
    node.topics.add(described("other", 6));
    const auto reads = [&](const std::string& group, std::string_view topic, bool leaves_it = false) {
        GroupHeartbeatRequest request = joins("m", {topic});
        request.group = group;
        request.leave = leaves_it;
        CHECK(node.error_of(request) == ErrorCode::ok);
        node.pass(100);
    };
    for (const char* group : {"a", "b", "c"}) reads(group, "large");
    reads("d", "other");
    reads("z", "late");
    node.topics.add(described("late", 4));
    const auto owned = [&] { return node.coordinator->groups().at("z").members.by_id.at("m").assigned.size(); };
    for (int i = 0; i < 5; ++i) node.pass(100);
    CHECK(owned() == 0);
    reads("d", "other", true);
    for (int i = 0; i < 5; ++i) node.pass(100);
    CHECK(owned() == 4);
}

TEST_CASE("members that leave a large group at once do not keep all others waiting", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("t", 10'000));
    for (const char* member : {"a", "b", "c", "d", "e"}) {
        REQUIRE(node.error_of(joins(member, {"t"})) == ErrorCode::ok);
        node.pass(100);
    }
    for (const char* member : {"a", "b", "c", "d"}) CHECK(node.error_of(leaves(member)) == ErrorCode::ok);
    CHECK(node.coordinator->groups().at("g").members.by_id.size() == 3);  // the others go together
    CHECK(node.coordinator->next_tick_ms() <= node.now_ms + 100);
    node.pass(100);
    CHECK(node.owned_by("e") == 10'000);
}

TEST_CASE("a group that fits its record does so for ever", "[group_coordinator]") {
    GroupLimits limits = kRoomy;
    limits.record_bytes = 2'000;
    std::uint32_t partitions = 1;
    const auto fits = [&](std::uint32_t count) {
        Coordinating node(limits);
        node.topics.add(described("t", count));
        return node.error_of(joins("a", {"t"})) == ErrorCode::ok && node.error_of(joins("b", {"t"})) == ErrorCode::ok;
    };
    while (fits(partitions + 1)) ++partitions;
    Coordinating node(limits);
    node.topics.add(described("t", partitions));
    for (int i = 0; i < 200; ++i) {  // epochs take more bytes each from 128 on
        REQUIRE(node.error_of(joins("a", {"t"})) == ErrorCode::ok);
        REQUIRE(node.error_of(joins("b", {"t"})) == ErrorCode::ok);
        REQUIRE(node.error_of(leaves("a")) == ErrorCode::ok);
        REQUIRE(node.owned_by("b") == partitions);
        REQUIRE(node.error_of(joins("a", {"t"})) == ErrorCode::ok);
        REQUIRE(node.error_of(leaves("b")) == ErrorCode::ok);
        node.pass(100);
    }
}

TEST_CASE("a heartbeat that waits is answered even if the node was paused for longer than the session", "[group_coordinator]") {
    Coordinating node;
    node.told(joins("a", {"t"}));
    const auto waits = node.wait(has_acted("a", 1));
    CHECK_FALSE(node.take(waits));
    node.pass(10 * kMinuteMs);
    CHECK(node.take(waits));
    CHECK(node.error_of(has_acted("a", 1)) == ErrorCode::unknown_member);
}

TEST_CASE("a late commit is refused once the partition was another member's, though it came back", "[group_coordinator]") {
    Coordinating node;
    node.topics.add(described("t"));
    const std::uint64_t first = node.told(joins("b", {"t"})).epoch;
    node.told(joins("a", {"t"}));
    REQUIRE(node.error_of(leaves("b")) == ErrorCode::ok);
    const auto a = node.told(has_acted("a", 2));
    REQUIRE(a.partitions.size() == 1);
    node.told(joins("b", {"t"}));
    REQUIRE(node.error_of(leaves("a")) == ErrorCode::ok);
    REQUIRE(node.owned_by("b") == 1);
    CHECK(node.error_of(commits("b", first, {{"t", {}, Offset{9}}})) == ErrorCode::not_assigned);
}

}  // namespace sedge::node::coordinator_test
