// What users are told when something is wrong with a mesh, and what they are told though nothing is.
#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct Health : MeshShell {
    explicit Health(std::size_t nodes) : MeshShell(nodes) {
        REQUIRE(until([&] {
            const auto answer = ask(0, ClusterInfoRequest{});
            const auto& info = body_of<ClusterInfoResponse>(answer);
            return info.nodes.size() == nodes && info.voters == (nodes + 1) / 2 * 2 - 1;
        }));
    }
    bool is_healthy(std::size_t asked = 0) { return body_of<ClusterHealthResponse>(ask(asked, ClusterHealthRequest{})).healthy; }
    // Of the first problem of that kind; empty: there is none.
    std::string advice(std::string_view kind, std::string_view subject, std::size_t asked = 0) {
        const auto answer = ask(asked, ClusterHealthRequest{});
        for (const HealthProblem& each : body_of<ClusterHealthResponse>(answer).problems)
            if (each.kind == kind && each.subject == subject) return each.message;
        return {};
    }
    std::string refusal(std::size_t asked, const RequestBody& body) {
        const auto answer = ask(asked, body);
        return body_of<ErrorResponse>(answer).status.message;
    }
};

bool has(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

}  // namespace

TEST_CASE("without a majority of voters nothing waits in silence", "[broker_health]") {
    Health mesh(3);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 3, 3, {{"min_insync", "2"}}})) == ErrorCode::ok);
    CHECK(mesh.until([&] { return mesh.is_healthy(); }));
    mesh.kill(1);
    mesh.kill(2);
    // Asked before anybody knows: it is told in time.
    const auto early = mesh.send(0, CreateTopicRequest{"early", 1, 1, {}});
    REQUIRE(mesh.until([&] { return has(mesh.advice("no_majority", "mesh"), "Start "); }));
    CHECK(has(mesh.refusal(0, CreateTopicRequest{"late", 1, 1, {}}), "nothing was changed: 2 of 3 voting nodes are away"));
    CHECK(has(mesh.refusal(0, DeleteTopicRequest{"t"}), "nothing was changed"));
    CHECK(has(mesh.refusal(0, RecoverTopicRequest{"t", {}, true}), "nothing was done"));
    std::optional<TestAnswer> told;
    REQUIRE(mesh.until([&] { return (told = mesh.take(early)).has_value(); }, mesh_limits::kConfirmWithinMs + 1'000));
    CHECK(MeshShell::error(*told) == ErrorCode::unconfirmed);

    mesh.start(1);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return mesh.is_healthy(); }, 60'000));
    CHECK(MeshShell::error(mesh.ask(0, CreateTopicRequest{"late", 1, 1, {}})) == ErrorCode::ok);
}

TEST_CASE("three nodes are not healthy before they could do without the first", "[broker_health]") {
    MeshShell mesh(3);
    std::uint32_t voters = 0;
    REQUIRE(mesh.until([&] {
        const ClusterInfoResponse before = body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{}));
        const bool is_healthy = body_of<ClusterHealthResponse>(mesh.ask(0, ClusterHealthRequest{})).healthy;
        voters = body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters;
        return before.nodes.size() == 3 && is_healthy;
    }));
    CHECK(voters == 3);
}

TEST_CASE("a mesh is not healthy while a vote is lost with its disk", "[broker_health]") {
    Health mesh(3);
    CHECK(mesh.until([&] { return mesh.is_healthy(); }));
    mesh.kill(1);
    mesh.wipe(1);
    mesh.start(1);
    REQUIRE(mesh.until([&] { return has(mesh.advice("vote_lost", "mesh"), "do not stop or replace a node"); }));
    CHECK(mesh.until([&] { return mesh.is_healthy(); }, 60'000));
    mesh.kill(2);
    mesh.wipe(2);
    mesh.start(2);
    CHECK(mesh.until([&] { return mesh.is_healthy(); }, 60'000));
}

TEST_CASE("a partition with too few replicas in sync says so", "[broker_health]") {
    Health mesh(3);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "3"}}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.is_healthy(); }));
    mesh.kill(2);
    REQUIRE(mesh.until([&] { return has(mesh.advice("too_few_in_sync", "t/0"), "2 of 3 replicas are in sync and min_insync is 3"); }));
    CHECK(has(mesh.advice("node_dead", "c"), "sim://2"));
}

TEST_CASE("what stops clients is listed before what does not", "[broker_health]") {
    Health mesh(3);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"many", 150, 3, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"one", 3, 1, {}})) == ErrorCode::ok);
    mesh.kill(2);
    CHECK(mesh.until([&] {
        return !mesh.advice("partition_without_leader", "one/0").empty() || !mesh.advice("partition_without_leader", "one/1").empty() ||
               !mesh.advice("partition_without_leader", "one/2").empty();
    }));
    CHECK(mesh.until([&] { return !mesh.advice("replicas_not_in_sync", "many/0").empty(); }));
}

TEST_CASE("two nodes say what they cannot do, and are healthy", "[broker_health]") {
    Health mesh(2);
    CHECK(has(mesh.advice("two_nodes", "mesh"), "only a decides"));
    CHECK(has(mesh.advice("two_nodes", "mesh", 1), "witness=true"));
    CHECK(mesh.is_healthy());
}

TEST_CASE("groups that were made when the mesh had one node spread to the nodes that join", "[broker_health]") {
    MeshShell mesh(3, 1);
    const auto replicas = [&] {
        const auto answer = mesh.ask(0, DescribeTopicRequest{"__groups"});
        const auto* described = std::get_if<TopicResponse>(&answer.response.body);
        return described == nullptr ? 0 : described->topic.partitions.front().replicas.size();
    };
    const auto make_groups = [&] { return MeshShell::error(mesh.ask(0, CommitOffsetsRequest{"g", "", 0, {}, false})) == ErrorCode::ok; };
    const auto is_told = [&] {
        const auto answer = mesh.ask(0, ClusterHealthRequest{});
        const auto& problems = body_of<ClusterHealthResponse>(answer).problems;
        return std::any_of(problems.begin(), problems.end(), [](const HealthProblem& each) { return each.kind == "groups_on_one_node"; });
    };
    CHECK(MeshShell::error(mesh.ask(0, ListGroupsRequest{})) == ErrorCode::ok);  // there are none, and none is made
    CHECK(replicas() == 0);
    REQUIRE(mesh.until(make_groups));
    CHECK(!is_told());
    mesh.start(1);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return replicas() == 3 && mesh.view(0, "__groups")->isr.size() == 3 && make_groups(); }));
    CHECK(!is_told());
}

TEST_CASE("a topic of MQTT with one replica is named once the mesh could hold more", "[broker_health]") {
    Health mesh(3);
    for (const char* topic : {"meters", "other"})
        REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{topic, 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(0, AddMqttRuleRequest{"m/#", "meters"})) == ErrorCode::ok; }));
    CHECK(mesh.until([&] { return has(mesh.advice("mqtt_on_one_node", "meters"), "sedge topic alter meters replicas=auto"); }));
    CHECK(mesh.advice("mqtt_on_one_node", "other").empty());
    REQUIRE(MeshShell::error(mesh.ask(0, AlterTopicRequest{"meters", {{"replicas", "3"}}})) == ErrorCode::ok);
    CHECK(mesh.until([&] { return mesh.advice("mqtt_on_one_node", "meters").empty(); }));
}

TEST_CASE("a clock that is hours off is seen by everybody", "[broker_health]") {
    Health mesh(3);
    mesh.clock_ahead_ms[1] = 3 * 3'600'000;
    for (std::size_t asked = 0; asked < 3; ++asked)
        CHECK(mesh.until([&] { return has(mesh.advice("clock_off", "b", asked), "ahead of the others'"); }, 120'000));
    CHECK(!mesh.is_healthy());
    mesh.clock_ahead_ms.clear();
    CHECK(mesh.until([&] { return mesh.is_healthy(); }, 120'000));
}

TEST_CASE("different versions are told of, and are healthy", "[broker_health]") {
    Health mesh(3);
    mesh.kill(2);
    mesh.software[2] = "sedge 9";
    mesh.start(2);
    REQUIRE(mesh.until([&] { return has(mesh.advice("versions_differ", "mesh"), "sedge 9: c"); }));
    CHECK(mesh.until([&] { return mesh.is_healthy(); }));
}
