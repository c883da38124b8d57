// A group's member belongs to the user who has joined as it, and shows other users no hidden topic.
#include "node/core/access/member_owner.h"
#include "node/core/access/consumer_protocol.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

using namespace std::string_view_literals;

// Version 1: the topics "open" and "secret", the assignor's data "secret", and partition 0 of each as owned.
constexpr auto kMixedSubscription =
    "\0\1\0\0\0\2\0\4open\0\6secret\0\0\0\6secret"
    "\0\0\0\2\0\4open\0\0\0\1\0\0\0\0\0\6secret\0\0\0\1\0\0\0\0"sv;
constexpr auto kOpenSubscription = "\0\1\0\0\0\1\0\4open\xff\xff\xff\xff\0\0\0\1\0\4open\0\0\0\1\0\0\0\0"sv;

struct TwoUserMesh : SecuredMesh {
    TwoUserMesh() : SecuredMesh(3) {
        pass(3'000);  // until the mesh has agreed on its feature level
        administer(CreateTopicRequest{"open", 1, 3, {}});
        const Permission group{Operation::read, ResourceKind::group, "g"};
        worker = add_user("worker", {group, {Operation::read, ResourceKind::topic, "*"}});
        viewer = add_user("viewer", {group, {Operation::read, ResourceKind::topic, "open"}});
    }
    DescribeGroupResponse group_as(const Principal& user, std::size_t at) {
        return body_of<DescribeGroupResponse>(ask_as(user, at, DescribeGroupRequest{"g"}));
    }
    ErrorCode outcome(const Principal& user, std::size_t at, const RequestBody& request) {
        return error(ask_as(user, at, request));
    }

    Principal worker, viewer;
};

GroupHeartbeatRequest join_as(std::string_view member) {
    return {.group = "g", .member = member, .topics = {{"open"}}, .session_ms = 600'000, .instance = "press"};
}

JoinGroupRequest classic_join(std::string_view subscription) {
    return {.group = "g",
            .protocol_type = kConsumerProtocolType,
            .protocols = {{"range", as_bytes(subscription)}},
            .session_ms = 600'000};
}

}  // namespace

TEST_CASE("only its own user or a manager acts for a member, at any node and after the coordinator has restarted") {
    const auto at = GENERATE(range<std::size_t>(0, 3));
    TwoUserMesh mesh;
    REQUIRE(mesh.outcome(mesh.worker, at, join_as("m1")) == ErrorCode::ok);
    for (std::size_t i = 0; i < 3; ++i) mesh.restart(i);
    mesh.pass(10'000);

    const GroupHeartbeatRequest leave{.group = "g", .member = "m1", .topics = std::nullopt, .leave = true};
    const CommitOffsetsRequest commit{"g", "m1", 1, {{"open", {}, Offset{7}}}};
    CHECK(mesh.outcome(mesh.viewer, at, leave) == ErrorCode::not_authorized);
    CHECK(mesh.outcome(mesh.viewer, at, commit) == ErrorCode::not_authorized);
    CHECK(mesh.outcome(mesh.viewer, at, join_as("m2")) == ErrorCode::not_authorized);  // the static name
    CHECK(mesh.outcome(mesh.worker, at, commit) == ErrorCode::ok);
    CHECK(mesh.group_as(mesh.viewer, at).members.size() == 1);

    mesh.administer(AddPermissionRequest{"viewer", Operation::manage, ResourceKind::group, "g"}, at);
    CHECK(mesh.outcome(mesh.viewer, at, leave) == ErrorCode::ok);
    CHECK(mesh.group_as(mesh.viewer, at).members.empty());
}

TEST_CASE("a classic member is not removed by another user, and shows it no hidden topic") {
    const auto at = GENERATE(range<std::size_t>(0, 3));
    TwoUserMesh mesh;
    const std::string member =
        body_of<JoinGroupResponse>(mesh.ask_as(mesh.worker, at, classic_join(kMixedSubscription))).member;
    CHECK(mesh.outcome(mesh.viewer, at, LeaveGroupRequest{"g", member}) == ErrorCode::not_authorized);
    CHECK(mesh.outcome(mesh.viewer, at, ClassicHeartbeatRequest{"g", member, {}, 1}) == ErrorCode::not_authorized);
    CHECK(mesh.metric(at, "sedge_not_authorized_total") == 2);
    CHECK(as_text(mesh.group_as(mesh.worker, at).members.at(0).classic->metadata) == kMixedSubscription);
    CHECK(as_text(mesh.group_as(mesh.viewer, at).members.at(0).classic->metadata) == kOpenSubscription);
    CHECK(mesh.outcome(mesh.worker, at, LeaveGroupRequest{"g", member}) == ErrorCode::ok);
}

TEST_CASE("a removal ends the memberships of its user, and no others") {
    const auto at = GENERATE(range<std::size_t>(0, 3));
    const bool is_classic = GENERATE(false, true), restarts = GENERATE(false, true);
    TwoUserMesh mesh;
    const RequestBody join = is_classic ? RequestBody(classic_join(kOpenSubscription)) : RequestBody(join_as("m1"));
    REQUIRE(mesh.outcome(mesh.worker, at, join) == ErrorCode::ok);
    mesh.administer(RemoveUserRequest{"viewer"}, at);
    mesh.pass(1'000);
    CHECK(mesh.group_as(kAdminPrincipal, at).members.size() == 1);

    mesh.administer(RemoveUserRequest{"worker"}, at);
    for (std::size_t i = 0; restarts && i < 3; ++i) mesh.restart(i);
    const auto has_members = [&] {
        const TestAnswer answer = mesh.ask_as(kAdminPrincipal, at, DescribeGroupRequest{"g"});
        return MeshShell::error(answer) != ErrorCode::unknown_group &&
               !body_of<DescribeGroupResponse>(answer).members.empty();
    };
    mesh.pass(restarts ? 10'000 : 1'000);
    CHECK_FALSE(has_members());

    const Principal namesake = mesh.add_user(
        "worker", {{Operation::read, ResourceKind::group, "g"}, {Operation::read, ResourceKind::topic, "open"}});
    REQUIRE(mesh.outcome(namesake, at, join) == ErrorCode::ok);
    mesh.pass(1'000);
    CHECK(has_members());
}

TEST_CASE("a removed user cannot join through a node that has missed the removal") {
    TwoUserMesh mesh;
    REQUIRE(mesh.outcome(mesh.worker, 0, join_as("m1")) == ErrorCode::ok);
    mesh.administer(RemoveUserRequest{"worker"});
    mesh.pass(1'000);
    mesh.stamp.user = owner_hash("worker");  // as such a node sends it; no user replaces the stamp
    mesh.security.allows_plain = true;
    for (std::size_t i = 0; i < 3; ++i) mesh.restart(i);
    mesh.pass(10'000);
    for (std::size_t at = 0; at < 3; ++at) CHECK(mesh.outcome({}, at, join_as("m2")) == ErrorCode::busy);
}

TEST_CASE("the leader of a classic group learns no hidden topic from the other members") {
    const auto at = GENERATE(range<std::size_t>(0, 3));
    TwoUserMesh mesh;
    mesh.ask_as(mesh.viewer, at, ListGroupsRequest{});
    REQUIRE(mesh.outcome(mesh.worker, at, CommitOffsetsRequest{"g", "", 0, {{"open", {}, Offset{}}}}) == ErrorCode::ok);
    const std::uint64_t leader = mesh.send_as(mesh.viewer, at, classic_join(kOpenSubscription));
    mesh.pass(10);
    mesh.send_as(mesh.worker, at, classic_join(kMixedSubscription));
    const auto joined = body_of<JoinGroupResponse>(mesh.await(leader));
    REQUIRE(joined.members.size() == 2);
    for (const JoinedMember& each : joined.members) CHECK(as_text(each.metadata) == kOpenSubscription);
}

}  // namespace sedge::node
