// Patterns, static members, metadata, expiry, warnings and transactional offsets of native groups.
#include <set>

#include "schema/topics/topic_pattern.h"
#include "tests/unit/core/support/coordinator_world.h"

namespace sedge::node::coordinator_test {
namespace {

std::set<std::string> topics_in(const GroupHeartbeatResponse& told) {
    std::set<std::string> topics;
    for (const OwnedPartition& each : told.partitions) topics.insert(each.topic);
    return topics;
}

GroupHeartbeatRequest as_instance(std::string_view instance, GroupHeartbeatRequest request) {
    request.instance = instance;
    return request;
}

struct FakeMonitor final : GroupListener {
    std::optional<KnownLogEnd> log_end(const PartitionId& /*partition*/) const override { return end; }
    void on_group_moves(std::string_view /*group*/, const PartitionId& /*partition*/, Offset /*next*/) override {}
    void on_commit_beyond_end(std::string_view /*group*/, std::string_view /*warning*/) override { ++warnings; }
    void on_group_expired(std::string_view /*group*/, std::uint64_t /*idle_ms*/) override { ++expired; }
    void on_rejection(LimitId /*limit*/, std::string_view /*message*/) override {}

    std::optional<KnownLogEnd> end;
    std::size_t warnings = 0, expired = 0;
};

}  // namespace

TEST_CASE("a star in a topic pattern stands for any text", "[group_features]") {
    for (const char* pattern : {"*", "plant.*", "*.temp", "p*.1.*p", "plant.1.temp*", "**", "plant.1.temp"})
        CHECK(subscription_matches(pattern, "plant.1.temp"));
    for (const char* pattern : {"plant", "lant.*", "*.tem", "plant.1*1.temp", "*temp*temp", "plant.1.temp.*"})
        CHECK_FALSE(subscription_matches(pattern, "plant.1.temp"));
    CHECK_FALSE(subscription_matches("*", kGroupsTopic));
    CHECK_FALSE(subscription_matches("__*", kGroupsTopic));
    CHECK(check_subscription("^plant\\..*").code == ErrorCode::invalid_topic_name);
}

TEST_CASE("a pattern follows the topics that come and go", "[group_features]") {
    Coordinating node;
    for (const char* name : {"plant.a", "office", "__groups"}) node.topics.add(described(name, 2));
    const auto first = node.told(joins("a", {"plant.*", "*.a", "plant.a"}));
    CHECK(first.partitions.size() == 2);
    CHECK(topics_in(node.told(joins("z", {"*"}, "all"))) == std::set<std::string>{"office", "plant.a"});

    node.fail_over();
    const auto waiting = node.wait(has_acted("a", first.epoch));
    node.topics.add(described("plant.b"));
    node.run_for(100);
    const auto second = node.response_to<GroupHeartbeatResponse>(waiting);
    CHECK(topics_in(second) == std::set<std::string>{"plant.a", "plant.b"});
    // Even a member that starts at the end misses nothing of the new topic.
    for (const auto& each : second.partitions) CHECK(each.committed.has_value() == (each.topic == "plant.b"));
    CHECK(node.error_of(commits("a", second.epoch, {{"plant.b", {}, Offset{1}}})) == ErrorCode::ok);

    node.topics.remove(described("plant.a").id);
    node.run_for(100);
    CHECK(topics_in(node.told(has_acted("a", second.epoch))) == std::set<std::string>{"plant.b"});
}

TEST_CASE("the topics of a pattern count against the limits", "[group_features]") {
    GroupLimits few = kRoomy;
    few.partitions = 100;
    Coordinating node(few);
    node.topics.add(described("wide", 200));
    CHECK(node.error_of(joins("a", {"w*"})) == ErrorCode::busy);
    std::vector<std::string> patterns;
    patterns.reserve(64);
    for (int i = 0; i < 64; ++i) patterns.push_back(std::to_string(i) + "*");
    CHECK(node.error_of(joins("a", {patterns.begin(), patterns.end()})) == ErrorCode::ok);
    CHECK(node.error_of(joins("b", {"1*"})) == ErrorCode::ok);
    CHECK(node.error_of(joins("c", {"x*"})) == ErrorCode::invalid_config);
}

TEST_CASE("a static member restarts without a rebalance, and its predecessor is fenced", "[group_features]") {
    Coordinating node;
    node.topics.add(described("t", 2));
    auto old = node.told(as_instance("edge", joins("old", {"t"})));
    node.told(joins("other", {"t"}));
    old = node.told(has_acted("old", old.epoch));
    node.told(has_acted("old", old.epoch));
    const auto other = node.told(has_acted("other", 0));
    REQUIRE(old.partitions.size() == 1);
    const PartitionIndex partition = old.partitions.front().partition;
    REQUIRE(node.error_of(commits("old", old.epoch, {{"t", partition, Offset{5}}})) == ErrorCode::ok);

    const auto old_wait = node.wait(as_instance("edge", has_acted("old", old.epoch)));
    const auto fresh = node.told(as_instance("edge", joins("new", {"t"})));
    REQUIRE(fresh.partitions.size() == 1);
    CHECK(fresh.partitions.front().partition == partition);
    CHECK(fresh.partitions.front().committed == ReadPosition{Offset{5}});
    CHECK(node.error_to(old_wait) == ErrorCode::fenced);

    if (GENERATE(false, true)) node.compact();
    node.fail_over();
    CHECK(node.told(has_acted("other", other.epoch)).epoch == other.epoch);
    CHECK(node.error_of(as_instance("edge", has_acted("old", old.epoch))) == ErrorCode::fenced);
    CHECK(node.error_of(as_instance("edge", joins("old", {"t"}))) == ErrorCode::fenced);  // a delayed copy
    CommitOffsetsRequest late = commits("old", old.epoch, {{"t", partition, Offset{9}}});
    late.instance = "edge";
    CHECK(node.error_of(late) == ErrorCode::fenced);
    CHECK(node.error_of(as_instance("edge", leaves("old"))) == ErrorCode::ok);
    CHECK(node.error_of(commits("new", fresh.epoch, {{"t", partition, Offset{6}}})) == ErrorCode::ok);
    CHECK(node.coordinator->members() == 2);

    node.run_for(limits::kDefaultSessionMs + 100);
    CHECK(node.coordinator->members() == 0);
}

TEST_CASE("metadata comes back with its offset", "[group_features]") {
    Coordinating node;
    node.topics.add(described("t"));
    const auto commit = [&](std::uint64_t offset, std::string_view metadata) {
        REQUIRE(node.error_of(commits("", 0, {{"t", {}, Offset{offset}, {}, metadata}})) == ErrorCode::ok);
        return node.describe().offsets.at(0).metadata;
    };
    CHECK(commit(5, "five") == "five");
    CHECK(commit(4, "late") == "five");
    CHECK(commit(5, "") == "five");
    CHECK(commit(6, "").empty());
    CHECK(commit(6, "six") == "six");
    node.compact();
    node.fail_over();
    CHECK(node.told(joins("a", {"t"})).partitions.at(0).metadata == "six");
}

TEST_CASE("metadata is bounded over all groups", "[group_features]") {
    GroupLimits small = kRoomy;
    small.record_bytes = 20'000;
    small.metadata_bytes = 10 * limits::kMaxCommitMetadataBytes;
    Coordinating node(small);
    const TopicId topic = node.topics.add(described("t", 10)).description.id;
    const std::string longest(limits::kMaxCommitMetadataBytes, 'x');
    CHECK(node.error_of(commits("", 0, {{"t", {}, Offset{1}, {}, longest + "x"}})) == ErrorCode::record_too_large);
    std::vector<GroupOffset> all;
    all.reserve(10);
    for (std::uint32_t i = 0; i < 10; ++i) all.push_back({"t", PartitionIndex{i}, Offset{1}, {}, longest});
    CHECK(node.error_of(commits("", 0, all)) == ErrorCode::record_too_large);
    for (const GroupOffset& each : all) REQUIRE(node.error_of(commits("", 0, {each})) == ErrorCode::ok);
    node.compact();
    for (const auto& each : node.log()) CHECK(each.value.size() <= small.record_bytes);
    node.fail_over();

    const CommitOffsetsRequest more{"other", "", 0, {{"u", {}, Offset{1}, {}, "x"}}};
    node.topics.add(described("u"));
    CHECK(node.error_of(more) == ErrorCode::invalid_config);
    SECTION("a deleted group frees it") { REQUIRE(node.error_of(DeleteGroupRequest{"g"}) == ErrorCode::ok); }
    SECTION("a deleted offset frees it") {
        REQUIRE(node.error_of(DeleteOffsetsRequest{"g", {{"t"}}}) == ErrorCode::ok);
    }
    SECTION("a deleted topic frees it") {
        node.coordinator->on_topics_confirmed();
        node.topics.remove(topic);
        node.run_for(2 * kMinuteMs);
    }
    CHECK(node.error_of(more) == ErrorCode::ok);
}

TEST_CASE("an idle group expires although coordinators restart, and never early", "[group_features]") {
    constexpr std::uint64_t kExpiryMs = 16 * kMinuteMs;
    FakeMonitor monitor;
    Coordinating node(kRoomy, {kExpiryMs, 0, &monitor});
    node.topics.add(described("t"));
    const auto commit = [&] { REQUIRE(node.error_of(commits("", 0, {{"t", {}, Offset{1}}})) == ErrorCode::ok); };
    commit();
    node.run_for(kExpiryMs - kMinuteMs);
    SECTION("a commit of the same offset counts") { commit(); }
    SECTION("a member counts") {
        node.told(joins("a", {"t"}));
        node.told(leaves("a"));
    }
    const bool compacts = GENERATE(false, true);
    std::uint64_t running_ms = 0;
    while (node.coordinator->groups().contains("g") && running_ms < 2 * kExpiryMs) {
        if (compacts) node.compact();
        node.now_ms += 1'000 * kMinuteMs;  // another node's clock
        node.fail_over();
        node.run_for(kMinuteMs * 3 / 2);
        running_ms += kMinuteMs * 3 / 2;
    }
    CHECK(running_ms >= kExpiryMs);
    CHECK(node.coordinator->groups().empty());
    CHECK(monitor.expired == 1);
}

TEST_CASE("groups do not expire by default, nor while they have members", "[group_features]") {
    const bool has_expiry = GENERATE(false, true);
    Coordinating node(kRoomy, {.expiry_ms = has_expiry ? 1'000 : UINT64_MAX});
    node.topics.add(described("t"));
    REQUIRE(node.error_of(commits("", 0, {{"t", {}, Offset{1}}})) == ErrorCode::ok);
    if (has_expiry) node.told(joins("a", {"t"}));
    node.run_for(has_expiry ? limits::kDefaultSessionMs : 100'000 * kMinuteMs);
    CHECK(node.describe().offsets.size() == 1);
}

TEST_CASE("many idle groups expire over several ticks", "[group_features]") {
    GroupLimits small = kRoomy;
    small.record_bytes = 4'000;
    Coordinating node(small, {.expiry_ms = 10'000});
    node.topics.add(described("t"));
    for (int i = 0; i < 25; ++i)
        REQUIRE(node.error_of(CommitOffsetsRequest{std::to_string(i), "", 0, {{"t", {}, Offset{1}}}}) == ErrorCode::ok);
    node.run_for(10'000);
    CHECK(node.coordinator->groups().size() == 25);
    node.run_for(5'000);
    CHECK(node.coordinator->groups().empty());
}

TEST_CASE("a commit beyond the end is stored with a warning", "[group_features]") {
    FakeMonitor monitor;
    Coordinating node(kRoomy, {.listener = &monitor});
    node.topics.add(described("t"));
    const auto warns = [&](std::uint64_t offset) {
        const auto asker = node.send(commits("", 0, {{"t", {}, Offset{offset}}}));
        return !node.response_to<CommitOffsetsResponse>(asker).warning.empty();
    };
    SECTION("at once if this node leads the partition") {
        monitor.end = {Offset{10}, true};
        CHECK_FALSE(warns(10));
        CHECK(warns(11));
        CHECK(warns(12));
        CHECK(node.describe().offsets.at(0).offset == Offset{12});
        CHECK(monitor.warnings == 1);
    }
    SECTION("after a while if the end was reported") {
        monitor.end = {Offset{10}, false};
        CHECK_FALSE(warns(500));
        node.run_for(2 * CommitWatch::kPatienceMs);
        CHECK(monitor.warnings == 1);
        CHECK(warns(500));
    }
    SECTION("never for a consumer that is merely ahead of the reports") {
        for (std::uint64_t second = 0; second < 60; ++second) {
            monitor.end = {Offset{100 * second}, false};
            CHECK_FALSE(warns(100 * second + 350));
            node.run_for(1'000);
        }
        CHECK(monitor.warnings == 0);
    }
}

TEST_CASE("a transaction's offsets are checked, and stored only when their record is applied", "[group_features]") {
    Coordinating node;
    node.topics.add(described("t"));
    node.topics.add(described("u"));
    const auto epoch = node.told(joins("a", {"t"})).epoch;
    const auto check = [&](const TransactionOffsets& offsets) { return node.coordinator->check_offsets(offsets).code; };
    const TransactionOffsets offsets{"g", "a", epoch, {{"t", {}, Offset{3}, Epoch{2}, "note"}}};
    CHECK(check(offsets) == ErrorCode::ok);
    CHECK(check({"g", "b", epoch, offsets.offsets}) == ErrorCode::unknown_member);
    CHECK(check({"g", "", 0, offsets.offsets}) == ErrorCode::group_in_use);
    CHECK(check({"g", "a", epoch - 1, offsets.offsets}) == ErrorCode::not_assigned);
    CHECK(check({"g", "a", epoch, {{"u", {}, Offset{3}}}}) == ErrorCode::not_assigned);

    const auto record = node.coordinator->offsets_record(offsets);
    REQUIRE(record);
    CHECK(node.describe().offsets.empty());
    node.coordinator->apply_offsets(node.now_ms, *record);
    const OwnedPartition owned = node.told(has_acted("a", epoch)).partitions.at(0);
    CHECK(owned.committed == ReadPosition{Offset{3}, Epoch{2}});
    CHECK(owned.metadata == "note");
    CHECK_FALSE(node.coordinator->offsets_record({"h", "", 0, {{"deleted", {}, Offset{3}}}}));
}

}  // namespace sedge::node::coordinator_test
