// What the coordinator does at the limits that only the deletion of a group frees.
#include <set>

#include "tests/unit/core/support/coordinator_world.h"

namespace sedge::node::coordinator_test {
namespace {

using GroupNames = std::set<std::string>;

constexpr std::uint64_t kIdleAtLimitMs = 10 * kMinuteMs;

class ThreeGroups : public Coordinating {
  public:
    explicit ThreeGroups(std::uint64_t expiry_at_limit_ms, GroupLimits limits = {512U << 10U, 3, 100, 1'000, 1'000})
        : Coordinating(limits, {.expiry_at_limit_ms = expiry_at_limit_ms}) {
        topics.add(described("t", 100));
    }

    ErrorCode commit(std::string_view group, std::uint32_t partitions = 1, std::string_view metadata = {}) {
        CommitOffsetsRequest request{group, "", 0, {}};
        ++next_offset_;
        for (std::uint32_t i = 0; i < partitions; ++i)
            request.offsets.push_back({"t", PartitionIndex{i}, Offset{next_offset_}, {}, metadata});
        return error_of(request);
    }
    // The groups' ages are in another order than their names.
    void fill(std::uint64_t pause_ms) {
        for (const char* group : {"c", "a", "b"}) {
            REQUIRE(commit(group) == ErrorCode::ok);
            run_for(pause_ms);
        }
    }
    GroupNames names() const {
        GroupNames all;
        for (const auto& [name, group] : coordinator->groups()) all.insert(name);
        return all;
    }

  private:
    std::uint64_t next_offset_ = 0;
};

}  // namespace

TEST_CASE("at the limit a new group gets an error that clients do not retry", "[group_eviction]") {
    ThreeGroups node(UINT64_MAX);
    node.fill(1'000 * kMinuteMs);
    CHECK(node.commit("new") == ErrorCode::invalid_config);
    CHECK(node.error_of(joins("m", {"t"}, "new")) == ErrorCode::invalid_config);
    CHECK(node.commit("a", 2) == ErrorCode::ok);
    CHECK(node.names() == GroupNames{"a", "b", "c"});
    REQUIRE(node.error_of(DeleteGroupRequest{"b"}) == ErrorCode::ok);
    CHECK(node.commit("new") == ErrorCode::ok);
}

TEST_CASE("the longest-idle group gives its place to a new one", "[group_eviction]") {
    ThreeGroups node(kIdleAtLimitMs);
    node.fill(120 * kMinuteMs);
    SECTION("under the same coordinator") {}
    SECTION("after a failover") { node.fail_over(); }
    SECTION("after a snapshot and a failover") {
        node.compact();
        node.fail_over();
    }
    CHECK(node.names() == GroupNames{"a", "b", "c"});
    REQUIRE(node.commit("x") == ErrorCode::ok);
    CHECK(node.names() == GroupNames{"a", "b", "x"});
    REQUIRE(node.error_of(joins("m", {"t"}, "y")) == ErrorCode::ok);
    node.fail_over();
    CHECK(node.names() == GroupNames{"b", "x", "y"});
}

TEST_CASE("a group that is in use keeps its place", "[group_eviction]") {
    ThreeGroups node(kIdleAtLimitMs);
    node.fill(kMinuteMs);
    CHECK(node.commit("x") == ErrorCode::invalid_config);

    GroupHeartbeatRequest member = joins("m", {"t"}, "c");
    member.session_ms = limits::kMaxSessionMs;
    REQUIRE(node.error_of(member) == ErrorCode::ok);
    node.run_for(2 * kIdleAtLimitMs);
    REQUIRE(node.commit("a") == ErrorCode::ok);
    CHECK(node.commit("x") == ErrorCode::ok);
    CHECK(node.commit("y") == ErrorCode::invalid_config);
    CHECK(node.names() == GroupNames{"a", "c", "x"});
}

TEST_CASE("a request that is rejected for another reason deletes no group", "[group_eviction]") {
    ThreeGroups node(kIdleAtLimitMs);
    node.fill(2 * kIdleAtLimitMs);
    CHECK(node.commit("x", 101) == ErrorCode::unknown_partition);
    CHECK(node.error_of(joins("m", {"t"}, "x"), kCannotStore) == ErrorCode::busy);
    CHECK(node.names() == GroupNames{"a", "b", "c"});
}

TEST_CASE("idle groups give up their offsets and metadata too, but no more than are needed", "[group_eviction]") {
    ThreeGroups node(kIdleAtLimitMs, {512U << 10U, 1'000, 100, 1'000, 100, 10});
    SECTION("offsets") {
        for (int i = 0; i < 100; ++i) REQUIRE(node.commit("old" + std::to_string(i)) == ErrorCode::ok);
        node.run_for(kIdleAtLimitMs);
        REQUIRE(node.commit("wide", 90) == ErrorCode::ok);
        node.run_for(1'000);
        CHECK(node.names().size() == 11);
    }
    SECTION("metadata") {
        REQUIRE(node.commit("plain") == ErrorCode::ok);
        node.run_for(kMinuteMs);
        REQUIRE(node.commit("wordy", 1, "0123456789") == ErrorCode::ok);
        node.run_for(kIdleAtLimitMs);
        REQUIRE(node.commit("new", 1, "x") == ErrorCode::ok);
        CHECK(node.names() == GroupNames{"new", "plain"});
    }
}

}  // namespace sedge::node::coordinator_test
