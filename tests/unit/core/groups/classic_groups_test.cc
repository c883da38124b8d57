// Classic groups follow Kafka's rules.
#include "node/core/access/consumer_protocol.h"
#include "tests/unit/core/support/coordinator_world.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node::coordinator_test {
namespace {

constexpr std::uint32_t kClassicSessionMs = 10'000, kClassicRebalanceMs = 30'000;
// Version 0 of the consumer protocol: a subscription to topic "t", and an assignment of its partition 1.
constexpr std::string_view kSubscription{"\0\0\0\0\0\1\0\1t\xff\xff\xff\xff", 13};
constexpr std::string_view kAssignment{"\0\0\0\0\0\1\0\1t\0\0\0\1\0\0\0\1\xff\xff\xff\xff", 21};

JoinGroupRequest classic_join(std::string_view member = "", std::string_view instance = "",
                              const std::vector<std::string_view>& protocols = {"range"}) {
    JoinGroupRequest request{"g",   member, instance, "consumer", {}, kClassicSessionMs, kClassicRebalanceMs,
                             false, "app"};
    for (const std::string_view name : protocols) request.protocols.push_back({name, as_bytes(kSubscription)});
    return request;
}

CommitOffsetsRequest classic_commit(std::string_view member, std::uint32_t generation, std::uint64_t offset) {
    return {"g", member, generation, {{"t", {}, Offset{offset}}}, false, true};
}

// A group with a leader and a follower. The follower's assignment is kAssignment.
class ClassicPair : public Coordinating {
  public:
    explicit ClassicPair(std::string_view leader_instance = "", std::string_view follower_instance = "") {
        topics.add(described("t", 2));
        const auto first = send(classic_join("", leader_instance));
        const auto second = send(classic_join("", follower_instance));
        run_for(ClassicCoordinator::kInitialDelayMs);
        leader = response_to<JoinGroupResponse>(first).member;
        follower = response_to<JoinGroupResponse>(second).member;
    }
    GroupCoordinator::Asker sync(std::string_view member, std::uint32_t generation) {
        return send(SyncGroupRequest{"g", member, "", generation, "", "", {{follower, as_bytes(kAssignment)}}});
    }
    void stabilize(std::uint32_t generation = 1) {
        response_to<SyncGroupResponse>(sync(leader, generation));
        response_to<SyncGroupResponse>(sync(follower, generation));
    }
    ErrorCode beat(std::string_view member, std::uint32_t generation, std::string_view instance = "") {
        return error_of(ClassicHeartbeatRequest{"g", member, instance, generation});
    }
    // Time passes while only `member` sends heartbeats.
    void keep_beating(std::string_view member, std::uint32_t generation, std::uint64_t time_ms) {
        for (std::uint64_t passed_ms = 0; passed_ms < time_ms; passed_ms += 1'000) {
            beat(member, generation);
            run_for(1'000);
        }
    }
    std::string state() { return describe().classic.value().state; }

    std::string leader, follower;
};

}  // namespace

TEST_CASE("members that start together form one generation", "[classic_groups]") {
    Coordinating node;
    JoinGroupRequest request = classic_join("", "", {"sticky", "range"});
    request.wants_member_id = true;
    const auto promised = node.response_to<JoinGroupResponse>(node.send(request));
    CHECK(promised.must_join_again);
    CHECK(promised.member.starts_with("app-"));
    CHECK(node.log().empty());
    request.member = promised.member;
    const auto first = node.send(request);
    node.run_for(400);
    const auto second = node.send(classic_join("", "", {"range", "sticky"}));
    const auto third = node.send(classic_join("", "", {"own", "range", "sticky"}));
    node.run_for(400);
    CHECK_FALSE(node.take(first));
    node.run_for(200);

    const auto leader = node.response_to<JoinGroupResponse>(first);
    CHECK(leader.generation == 1);
    CHECK(leader.leader == promised.member);
    CHECK(leader.protocol == "range");
    REQUIRE(leader.members.size() == 3);
    CHECK(as_text(leader.members[0].metadata) == kSubscription);
    CHECK(node.response_to<JoinGroupResponse>(second).members.empty());
    CHECK(node.response_to<JoinGroupResponse>(third).leader == promised.member);
}

TEST_CASE("a join is refused for its reason", "[classic_groups]") {
    ClassicPair group;
    CHECK(group.error_of(classic_join("stranger")) == ErrorCode::unknown_member);
    CHECK(group.error_of(classic_join("", "", {"other"})) == ErrorCode::inconsistent_protocol);
    CHECK(group.error_of(classic_join("", "", {})) == ErrorCode::inconsistent_protocol);
    JoinGroupRequest request = classic_join();
    request.protocol_type = "connect";
    CHECK(group.error_of(request) == ErrorCode::inconsistent_protocol);
    request = classic_join();
    request.session_ms = 999;
    CHECK(group.error_of(request) == ErrorCode::invalid_config);
    const Buffer huge(kRoomy.record_bytes);
    request = classic_join();
    request.protocols.front().bytes = huge;
    CHECK(group.error_of(request) == ErrorCode::record_too_large);
    CHECK(group.error_of(classic_join(), kCannotStore) == ErrorCode::busy);
    CHECK(group.state() == "syncing");
    CHECK(group.coordinator->members() == 2);
}

TEST_CASE("a sync waits for the leader's assignment", "[classic_groups]") {
    ClassicPair group;
    const auto waiting = group.sync(group.follower, 1);
    CHECK_FALSE(group.take(waiting));
    CHECK(group.error_to(group.sync(group.leader, 2)) == ErrorCode::stale_generation);
    CHECK(group.error_of(SyncGroupRequest{"g", group.leader, "", 1, "", "other"}) == ErrorCode::inconsistent_protocol);
    SECTION("and gets its part") {
        CHECK(group.response_to<SyncGroupResponse>(group.sync(group.leader, 1)).assignment.empty());
        CHECK(as_text(group.response_to<SyncGroupResponse>(waiting).assignment) == kAssignment);
        for (const GroupMemberInfo& each : group.describe().members) {
            CHECK(each.topics == std::vector<std::string>{"t"});
            CHECK(each.partitions.size() == (each.member == group.follower ? 1 : 0));
        }
    }
    SECTION("or ends when a member joins") {
        group.send(classic_join());
        CHECK(group.error_to(waiting) == ErrorCode::rebalancing);
    }
    SECTION("or ends when a leader that never syncs is removed") {
        group.keep_beating(group.leader, 1, kClassicRebalanceMs + 1'000);
        CHECK(group.error_to(waiting) == ErrorCode::rebalancing);
        CHECK(group.beat(group.leader, 1) == ErrorCode::unknown_member);
    }
    SECTION("or ends with the coordinator") { CHECK(group.coordinator->take_waiting().size() == 1); }
}

TEST_CASE("a rebalance waits for every member, up to the rebalance time-out", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    const auto newcomer = group.send(classic_join());
    CHECK(group.beat(group.leader, 1) == ErrorCode::rebalancing);
    CHECK(group.error_of(classic_commit(group.leader, 1, 5)) == ErrorCode::ok);
    const auto follower = group.send(classic_join(group.follower));
    group.keep_beating(group.leader, 1, kClassicRebalanceMs - 1'000);  // the waiting sessions do not expire
    CHECK_FALSE(group.take(newcomer));
    SECTION("the last one completes it") {
        CHECK(group.response_to<JoinGroupResponse>(group.send(classic_join(group.leader))).members.size() == 3);
    }
    SECTION("a late one is removed, even the leader") {
        group.run_for(1'100);
        CHECK(group.response_to<JoinGroupResponse>(newcomer).leader != group.leader);
        CHECK(group.beat(group.leader, 1) == ErrorCode::unknown_member);
    }
    CHECK(group.response_to<JoinGroupResponse>(follower).generation == 2);
    CHECK(group.beat(group.follower, 1) == ErrorCode::stale_generation);
}

TEST_CASE("only a changed member or the leader starts a rebalance by joining again", "[classic_groups]") {
    ClassicPair group;
    CHECK(group.response_to<JoinGroupResponse>(group.send(classic_join(group.leader))).members.size() == 2);
    group.stabilize();
    CHECK(group.response_to<JoinGroupResponse>(group.send(classic_join(group.follower))).generation == 1);
    CHECK(group.state() == "stable");
    SECTION("the leader") { group.send(classic_join(group.leader)); }
    SECTION("a changed follower") { group.send(classic_join(group.follower, "", {"range", "sticky"})); }
    CHECK(group.state() == "joining");
}

TEST_CASE("a member that leaves or falls silent starts a rebalance", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    SECTION("leaves") { CHECK(group.error_of(LeaveGroupRequest{"g", group.leader}) == ErrorCode::ok); }
    SECTION("falls silent") { group.keep_beating(group.follower, 1, kClassicSessionMs + 1'000); }
    SECTION("falls silent while nothing can be stored") {
        group.run_for(kClassicSessionMs - 1'000);
        group.beat(group.follower, 1);
        group.run_for(2'000, kCannotStore);
        CHECK(group.state() == "stable");
        group.run_for(100);
    }
    CHECK(group.beat(group.follower, 1) == ErrorCode::rebalancing);
    const auto joined = group.response_to<JoinGroupResponse>(group.send(classic_join(group.follower)));
    CHECK(joined.generation == 2);
    CHECK(joined.leader == group.follower);
    CHECK(group.error_of(LeaveGroupRequest{"g", group.leader}) == ErrorCode::unknown_member);
}

TEST_CASE("a promised id holds a rebalance up only for its session", "[classic_groups]") {
    Coordinating node;
    JoinGroupRequest request = classic_join();
    request.wants_member_id = true;
    const std::string promised = node.response_to<JoinGroupResponse>(node.send(request)).member;
    const auto waiting = node.send(classic_join());
    node.run_for(kClassicSessionMs - 100);
    CHECK_FALSE(node.take(waiting));
    node.run_for(200);
    CHECK(node.response_to<JoinGroupResponse>(waiting).members.size() == 1);
    CHECK(node.error_of(classic_join(promised)) == ErrorCode::unknown_member);
}

TEST_CASE("a static classic member restarts without a rebalance", "[classic_groups]") {
    ClassicPair group("one", "two");
    group.stabilize();
    const auto follower = group.response_to<JoinGroupResponse>(group.send(classic_join("", "two")));
    CHECK(follower.generation == 1);
    CHECK(as_text(group.response_to<SyncGroupResponse>(group.sync(follower.member, 1)).assignment) == kAssignment);
    const auto leader = group.response_to<JoinGroupResponse>(group.send(classic_join("", "one")));
    CHECK(leader.leader == group.leader);
    CHECK(leader.member != group.leader);

    group.fail_over();
    CHECK(group.beat(leader.member, 1, "one") == ErrorCode::ok);
    CHECK(group.beat(group.follower, 1, "two") == ErrorCode::fenced);
    CHECK(group.error_of(classic_join(group.follower, "two")) == ErrorCode::fenced);
    CHECK(group.error_of(LeaveGroupRequest{"g", group.follower, "two"}) == ErrorCode::fenced);
    CHECK(group.error_of(LeaveGroupRequest{"g", "", "two"}) == ErrorCode::ok);
    CHECK(group.state() == "joining");
}

TEST_CASE("a static classic member that is late stays in the next generation", "[classic_groups]") {
    ClassicPair group("one", "two");
    group.stabilize();
    const auto replaced = group.send(classic_join(group.leader, "one"));
    const auto joining = group.send(classic_join("", "one"));
    CHECK(group.error_to(replaced) == ErrorCode::fenced);
    group.keep_beating(group.follower, 1, kClassicRebalanceMs + 1'000);
    CHECK(group.response_to<JoinGroupResponse>(joining).members.size() == 2);
}

TEST_CASE("a classic group keeps its state and generation when the coordinator changes", "[classic_groups]") {
    ClassicPair group;
    const bool compacts = GENERATE(false, true);
    const auto fail_over = [&] {
        if (compacts) group.compact();
        group.now_ms += kMinuteMs;
        group.fail_over();
    };
    fail_over();
    group.stabilize();
    fail_over();
    for (int i = 0; i < 10; ++i) {
        group.run_for(kClassicSessionMs - 1'000);
        REQUIRE(group.beat(group.leader, 1) == ErrorCode::ok);
        REQUIRE(group.beat(group.follower, 1) == ErrorCode::ok);
    }
    CHECK(as_text(group.response_to<SyncGroupResponse>(group.sync(group.follower, 1)).assignment) == kAssignment);
    group.send(classic_join(group.leader));
    fail_over();
    CHECK(group.beat(group.follower, 1) == ErrorCode::rebalancing);
    group.send(classic_join(group.leader));
    CHECK(group.response_to<JoinGroupResponse>(group.send(classic_join(group.follower))).generation == 2);
    fail_over();
    group.run_for(2 * kClassicSessionMs);
    CHECK(group.state() == "empty");
    fail_over();
    const auto again = group.send(classic_join());
    group.run_for(1'000);
    CHECK(group.response_to<JoinGroupResponse>(again).generation == 4);
}

TEST_CASE("classic commits overwrite, and need the generation while there are members", "[classic_groups]") {
    ClassicPair group;
    const auto in_transaction = [&](std::string_view member, std::uint32_t generation) {
        return group.coordinator->check_offsets({"g", member, generation, {{"t", {}, Offset{1}}}, true}).code;
    };
    CHECK(group.error_of(classic_commit(group.leader, 1, 9)) == ErrorCode::rebalancing);
    CHECK(in_transaction(group.leader, 1) == ErrorCode::ok);
    group.stabilize();
    CHECK(group.error_of(classic_commit(group.leader, 1, 9)) == ErrorCode::ok);
    CHECK(group.error_of(classic_commit(group.follower, 1, 4)) == ErrorCode::ok);
    CHECK(group.error_of(classic_commit(group.leader, 2, 1)) == ErrorCode::stale_generation);
    CHECK(in_transaction(group.leader, 2) == ErrorCode::stale_generation);
    CHECK(group.error_of(classic_commit("", 0, 1)) == ErrorCode::unknown_member);
    CHECK(in_transaction("", 0) == ErrorCode::ok);
    CHECK(group.describe().offsets.at(0).offset == Offset{4});

    group.run_for(2 * kClassicSessionMs);
    CHECK(group.error_of(classic_commit("", 0, 2)) == ErrorCode::ok);
    group.topics.alter(*group.topics.find("t"), described("t", 4));
    CHECK(group.describe().offsets.size() == 1);  // Kafka's clients choose their own start in new partitions
}

TEST_CASE("the offsets of a subscribed topic cannot be deleted", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    group.topics.add(described("u"));
    CommitOffsetsRequest commit = classic_commit(group.leader, 1, 9);
    commit.offsets.push_back({"u", {}, Offset{3}});
    REQUIRE(group.error_of(commit) == ErrorCode::ok);
    CHECK(group.error_of(DeleteOffsetsRequest{"g", {{"u"}, {"t"}}}) == ErrorCode::group_in_use);
    CHECK(group.describe().offsets.size() == 2);
    CHECK(group.error_of(DeleteOffsetsRequest{"g", {{"u"}}}) == ErrorCode::ok);
    group.fail_over();
    CHECK(group.describe().offsets.size() == 1);
    CHECK(group.error_of(DeleteOffsetsRequest{"h", {{"u"}}}) == ErrorCode::unknown_group);
}

TEST_CASE("a member's commit can delete some offsets and store others", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    REQUIRE(group.error_of(classic_commit(group.leader, 1, 9)) == ErrorCode::ok);
    CommitOffsetsRequest request = classic_commit(group.leader, 1, kNoCommittedOffset.value);
    request.offsets.push_back({"t", PartitionIndex{1}, Offset{4}});
    CHECK(group.error_of(request, kCannotStore) == ErrorCode::busy);
    CHECK(group.describe().offsets.at(0).offset == Offset{9});
    REQUIRE(group.error_of(request) == ErrorCode::ok);
    group.fail_over();
    REQUIRE(group.describe().offsets.size() == 1);
    CHECK(group.describe().offsets.at(0).offset == Offset{4});
}

TEST_CASE("a name passes between the kinds of group while it has no members", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    REQUIRE(group.error_of(classic_commit(group.leader, 1, 9)) == ErrorCode::ok);
    CHECK(group.error_of(joins("a", {"t"})) == ErrorCode::inconsistent_protocol);
    CHECK(group.error_of(commits("", 0, {{"t", {}, Offset{1}}})) == ErrorCode::group_in_use);
    CHECK(group.error_of(DeleteGroupRequest{"g"}) == ErrorCode::group_in_use);
    group.run_for(2 * kClassicSessionMs);

    CHECK(group.told(joins("a", {"t"})).partitions.at(0).committed == ReadPosition{Offset{9}});
    CHECK_FALSE(group.describe().classic);
    CHECK(group.error_of(classic_join()) == ErrorCode::inconsistent_protocol);
    CHECK(group.error_of(classic_commit("", 0, 1)) == ErrorCode::group_in_use);
    group.compact();
    group.fail_over();
    group.told(leaves("a"));
    const auto again = group.send(classic_join());
    group.run_for(1'000);
    CHECK(group.response_to<JoinGroupResponse>(again).generation == 3);
}

TEST_CASE("classic groups are bounded, and empty ones go", "[classic_groups]") {
    GroupLimits small = kRoomy;
    JoinGroupRequest request = classic_join();
    ErrorCode expected = ErrorCode::busy;
    SECTION("members") { small.members = 2; }
    SECTION("promised ids") {
        small.members = 2;
        request.wants_member_id = true;
    }
    SECTION("groups") {
        small.groups = 2;
        expected = ErrorCode::invalid_config;
    }
    SECTION("bytes") { small.classic_bytes = 350; }
    Coordinating node(small);
    for (const char* name : {"a", "b"}) {
        request.group = name;
        const auto joining = node.send(request);
        node.run_for(1'000);
        node.response_to<JoinGroupResponse>(joining);
    }
    request.group = "c";
    CHECK(node.error_of(request) == expected);
    node.run_for(2 * GroupExpiry::kEmptyClassicMs);
    CHECK(node.coordinator->groups().empty());
    const auto joining = node.send(request);
    node.run_for(1'000);
    node.response_to<JoinGroupResponse>(joining);
}

TEST_CASE("a join waits no longer than a forwarding node does", "[classic_groups]") {
    ClassicPair group;
    group.stabilize();
    JoinGroupRequest hasty = classic_join();
    hasty.rebalance_ms = 1'000;
    const auto waiting = group.send(hasty);
    group.run_for(longest_join_wait_ms(hasty.rebalance_ms) + 50);
    CHECK(group.error_to(waiting) == ErrorCode::rebalancing);
}

TEST_CASE("a rebalance stores each member a few times, not once for each other member", "[classic_groups]") {
    constexpr std::size_t kMembers = 40;
    Coordinating node;
    std::vector<GroupCoordinator::Asker> joins;
    while (joins.size() < kMembers) joins.push_back(node.send(classic_join()));
    node.run_for(ClassicCoordinator::kInitialDelayMs);
    const std::string leaver = node.response_to<JoinGroupResponse>(joins.back()).member;
    REQUIRE(node.error_of(LeaveGroupRequest{"g", leaver}) == ErrorCode::ok);
    const ConsumerGroup before = node.coordinator->groups().at("g");
    CHECK(before.classic_bytes == encode_classic_record(before.classic).size());
    std::size_t stored_bytes = 0;
    for (const GroupCoordinator::Record& record : node.log()) stored_bytes += record.value.size();
    CHECK(stored_bytes < 3 * before.classic_bytes);

    // A log may begin at any change, since a snapshot follows it.
    for (std::size_t first = 0; first < node.log().size(); ++first) {
        ConsumerGroups groups;
        for (std::size_t i = first; i < node.log().size(); ++i)
            REQUIRE(apply_group_record(groups, "g", node.log()[i].value));
        CHECK(!groups.at("g").classic.members.empty());
    }
    node.fail_over();
    CHECK(node.coordinator->groups().at("g").classic == before.classic);
    CHECK(before.classic.members.size() == kMembers - 1);
}

TEST_CASE("a static member with any name gets an id with which it can commit", "[classic_groups]") {
    const std::string instance = GENERATE(std::string(249, 'i'), std::string("kühl haus"));
    ClassicPair group(instance);
    group.stabilize();
    Buffer header;
    encode_request(1, classic_commit(group.leader, 1, 9), header);
    const auto decoded = decode_request(header);
    REQUIRE(std::holds_alternative<Request>(decoded));
    CHECK(group.error_of(std::get<Request>(decoded).body) == ErrorCode::ok);
}

TEST_CASE("a revocation ends a waiting join or sync at every node", "[classic_groups]") {
    const bool waits_in_sync = GENERATE(false, true);
    for (std::size_t at = 0; at < 3; ++at) {
        SecuredMesh mesh(3);
        const Principal user = mesh.add_user("u", {{Operation::read, ResourceKind::group, "g"}});
        const auto leader = body_of<JoinGroupResponse>(mesh.ask_as(kAdminPrincipal, at, classic_join()));
        std::uint64_t waiting = mesh.send_as(user, at, classic_join());
        mesh.pass(100);
        if (waits_in_sync) {
            mesh.administer(classic_join(leader.member));
            const auto joined = body_of<JoinGroupResponse>(mesh.await(waiting));
            waiting = mesh.send_as(user, at, SyncGroupRequest{"g", joined.member, "", joined.generation});
            mesh.pass(100);
        }
        REQUIRE_FALSE(mesh.take(waiting));
        mesh.administer(RemovePermissionRequest{"u", Operation::read, ResourceKind::group, "g"});
        CHECK(MeshShell::error(mesh.await(waiting, 100)) == ErrorCode::not_authorized);
    }
}

TEST_CASE("a truncated subscription or assignment is not decoded", "[classic_groups]") {
    for (std::size_t size = 0; size < kAssignment.size(); ++size) {
        CHECK(read_consumer_assignment(as_bytes(kAssignment.substr(0, size))).has_value() == (size >= 17));
        CHECK(read_consumer_subscription(as_bytes(kSubscription.substr(0, size))).has_value() == (size >= 9));
    }
}

}  // namespace sedge::node::coordinator_test
