// Nodes are drained, removed and rebuilt, and the mesh is rebalanced.
#include "node/core/membership/retirements.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;
using Catch::Contains;

namespace {

struct RetiringMesh : MeshShell {
    using Names = std::vector<std::string>;

    explicit RetiringMesh(std::size_t count, std::uint64_t rebuild_ms = UINT64_MAX) : MeshShell(count, 0), size(count) {
        rebuild_after_ms = rebuild_ms;
        for (std::size_t i = 0; i < count; ++i) start(i);
        REQUIRE(soon([&] { return voters(0) == (count % 2 == 1 ? count : count - 1); }));
        pass(1'500);
    }

    // Checks less often than until(), because the conditions send requests.
    bool soon(const std::function<bool()>& condition, std::uint64_t limit_ms = 15'000) {
        for (std::uint64_t passed = 0; passed < limit_ms; passed += 100) {
            if (condition()) return true;
            pass(100);
        }
        return false;
    }
    std::vector<NodeInfo> members(std::size_t at) {
        return body_of<ClusterInfoResponse>(ask(at, ClusterInfoRequest{})).nodes;
    }
    std::size_t voters(std::size_t at) {
        return static_cast<std::size_t>(std::ranges::count(members(at), true, &NodeInfo::voter));
    }
    // "gone" if it is not listed.
    std::string stage(std::size_t at, std::string_view name) {
        for (const NodeInfo& each : members(at)) {
            if (each.name == name) return each.retiring;
        }
        return "gone";
    }
    // The replicas of all partitions, one letter each; "moving" until they are all in sync.
    std::string replicas(std::size_t at, std::string_view topic) {
        const TestAnswer answer = ask(at, DescribeTopicRequest{topic});
        std::string all;
        for (const PartitionInfo& each : body_of<TopicResponse>(answer).topic.partitions) {
            if (!each.moving_to.empty() || each.isr.size() != each.replicas.size()) return "moving";
            for (const std::string& name : each.replicas) all += name;
        }
        std::ranges::sort(all);
        return all;
    }
    Names problems(std::size_t at) {
        Names kinds;
        for (const HealthProblem& each : broker(at).health(now)) kinds.push_back(each.kind);
        std::erase(kinds, "two_nodes");
        return kinds;
    }
    bool has_logged(std::size_t i, std::string_view event) {
        return std::ranges::count(node(i).remarks, event, &Remark::event) > 0;
    }
    void create(std::string_view topic, std::uint32_t partitions, std::uint32_t copies) {
        REQUIRE(error(ask(0, CreateTopicRequest{topic, partitions, copies, {}})) == ErrorCode::ok);
        for (std::uint32_t i = 0; i < partitions; ++i) write(0, topic, i);
    }
    void create_on(std::string_view topic, const std::vector<std::string_view>& nodes) {
        create(topic, 1, static_cast<std::uint32_t>(nodes.size()));
        REQUIRE(error(ask(0, MovePartitionRequest{topic, {}, nodes})) == ErrorCode::ok);
        REQUIRE(soon([&] { return replicas(0, topic) != "moving"; }));
    }
    void write(std::size_t at, std::string_view topic, std::uint32_t partition = 0) {
        REQUIRE(soon([&] { return error(ask(at, plain_record(topic, "x", partition))) == ErrorCode::ok; }));
    }
    std::uint64_t moves(std::size_t at, const RequestBody& request) {
        const TestAnswer answer = ask(at, request);
        if (const auto* failure = std::get_if<ErrorResponse>(&answer.response.body)) FAIL(failure->status.message);
        return body_of<MovesResponse>(answer).count;
    }
    std::string refusal(std::size_t at, const RequestBody& request) {
        const TestAnswer answer = ask(at, request);
        REQUIRE(error(answer) == ErrorCode::invalid_config);
        return body_of<ErrorResponse>(answer).status.message;
    }
    void kill_noticed(std::size_t i) {
        kill(i);
        pass(1'000);
    }
    void isolate(std::size_t i) {
        for (std::size_t other = 0; other < size; ++other) cut.insert({{i, other}, {other, i}});
    }

    const std::size_t size;
};

}  // namespace

TEST_CASE("a drain outlives the node that began it, and a rebalance after its undoing fills the node",
          "[broker_retire]") {
    RetiringMesh mesh(3);
    mesh.create("t", 6, 2);
    CHECK(mesh.moves(0, DrainNodeRequest{"c", true}) == 4);
    CHECK(mesh.stage(0, "c").empty());

    mesh.send(0, DrainNodeRequest{"c"});
    REQUIRE(mesh.until([&] { return mesh.has_logged(1, "node_draining"); }));
    mesh.kill(0);
    mesh.pass(500);
    mesh.start(0);
    REQUIRE(mesh.soon([&] { return mesh.stage(1, "c") == "drained"; }));
    CHECK(mesh.replicas(1, "t") == "aaaaaabbbbbb");
    CHECK(mesh.voters(1) == 3);
    CHECK(mesh.moves(1, DrainNodeRequest{"c"}) == 0);
    CHECK(mesh.moves(1, RebalanceRequest{true}) <= 3);  // only leaders

    mesh.moves(1, DrainNodeRequest{"c", false, true});
    const std::uint64_t planned = mesh.moves(1, RebalanceRequest{true});
    CHECK(mesh.replicas(1, "t") == "aaaaaabbbbbb");
    CHECK(mesh.moves(1, RebalanceRequest{}) == planned);
    CHECK(mesh.moves(2, RebalanceRequest{}) == 0);
    REQUIRE(mesh.soon([&] { return mesh.replicas(1, "t") == "aaaabbbbcccc"; }));
    CHECK(mesh.moves(2, RebalanceRequest{}) == 0);
}

TEST_CASE("five nodes shrink to one, which keeps the records and the groups", "[broker_retire]") {
    RetiringMesh mesh(5);
    mesh.create("t", 2, 1);
    REQUIRE(mesh.soon(
        [&] { return MeshShell::error(mesh.ask(0, CommitOffsetsRequest{"g", "", 0, {}, false})) == ErrorCode::ok; }));
    for (std::size_t i = 0; i < 4; ++i) {
        const std::string name = mesh.node(i).name;
        mesh.moves(i, RemoveNodeRequest{name});
        REQUIRE(mesh.soon([&] { return mesh.has_logged(i, kRemovedEvent) && mesh.stage(4, name) == "gone"; }, 8'000));
        mesh.kill(i);
        CHECK(mesh.voters(4) == (i < 2 ? 3 : 1));
        CHECK(mesh.moves(4, RemoveNodeRequest{name}) == 0);
    }
    mesh.kill(4);
    mesh.start(4);
    mesh.write(4, "t", 1);
    CHECK(mesh.members(4).size() == 1);
    CHECK(mesh.replicas(4, "t") + mesh.replicas(4, "__groups") == "eee");
    CHECK(mesh.log(4, "t", 0).size() == 1);
    CHECK(mesh.soon([&] { return mesh.problems(4).empty(); }));
    CHECK_THAT(mesh.refusal(4, RemoveNodeRequest{"e"}), Contains("last node"));
}

TEST_CASE("a retirement that cannot end is refused, and changes nothing", "[broker_retire]") {
    RetiringMesh mesh(3);
    mesh.create("t", 3, 2);
    CHECK_THAT(mesh.refusal(0, DrainNodeRequest{"x"}), Contains("no node 'x'") && Contains("a, b, c"));
    // Either would be possible alone.
    const std::uint64_t first = mesh.send(0, DrainNodeRequest{"b"}), second = mesh.send(1, RemoveNodeRequest{"c"});
    mesh.pass(3'000);
    const TestAnswer answers[] = {mesh.take(first).value(), mesh.take(second).value()};
    const bool is_drained = MeshShell::error(answers[0]) == ErrorCode::ok;
    CHECK_THAT(body_of<ErrorResponse>(answers[is_drained ? 1 : 0]).status.message,
               Contains("topic 't' has 2 replicas") && Contains("replicas=1"));
    CHECK(mesh.stage(0, is_drained ? "c" : "b").empty());
}

TEST_CASE("a removed dead node stops when it returns, and a fresh one takes its name", "[broker_retire]") {
    RetiringMesh mesh(3);
    mesh.create("t", 3, 2);
    mesh.create_on("only", {"c"});
    mesh.kill_noticed(2);
    CHECK_THAT(mesh.refusal(0, DrainNodeRequest{"c"}), Contains("only/0") && Contains("--accept-loss"));
    CHECK_THAT(mesh.refusal(0, RemoveNodeRequest{"c"}), Contains("only/0"));
    mesh.moves(0, RemoveNodeRequest{"c", false, true});
    REQUIRE(mesh.soon([&] { return mesh.stage(1, "c") == "gone"; }));
    CHECK(mesh.replicas(0, "t") == "aaabbb");
    mesh.write(0, "only");
    CHECK(mesh.soon([&] { return mesh.problems(0).empty() && mesh.problems(1).empty(); }));

    for (std::size_t i = 0; i < 2; ++i) mesh.kill(i);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return mesh.has_logged(2, kRemovedEvent); }));
    mesh.pass(100);
    CHECK(mesh.members(0).size() == 2);
    mesh.isolate(2);  // it needs no peer to know that the next time
    mesh.kill(2);
    mesh.node(2).remarks.clear();
    mesh.start(2);
    CHECK(mesh.has_logged(2, kRemovedEvent));

    mesh.kill(2);
    mesh.wipe(2);
    mesh.cut.clear();
    mesh.start(2);
    REQUIRE(mesh.soon([&] { return mesh.voters(0) == 3; }));
    CHECK(mesh.stage(0, "c").empty());
}

TEST_CASE("a partition goes on from an older copy when its last in-sync one is given up", "[broker_retire]") {
    RetiringMesh mesh(3);
    mesh.create_on("t", {"c", "b"});
    mesh.kill_noticed(1);
    mesh.write(0, "t");
    mesh.kill(2);
    mesh.start(1);
    mesh.pass(5'000);
    CHECK_THAT(mesh.refusal(0, RemoveNodeRequest{"c"}), Contains("last complete copy of t/0"));
    mesh.moves(0, RemoveNodeRequest{"c", false, true});
    REQUIRE(mesh.soon([&] { return mesh.stage(0, "c") == "gone"; }));
    CHECK(mesh.replicas(0, "t") == "ab");
    CHECK(mesh.log(0, "t").at(0) == mesh.log(1, "t").at(0));
}

TEST_CASE("health says why a drain is stuck, and the drain goes on when it can", "[broker_retire]") {
    RetiringMesh mesh(3);
    mesh.create_on("t", {"c"});
    mesh.send(0, DrainNodeRequest{"c"});
    REQUIRE(mesh.until([&] { return mesh.has_logged(0, "node_draining"); }));
    mesh.kill(2);
    REQUIRE(mesh.soon([&] { return std::ranges::count(mesh.problems(1), "retirement_stuck") == 1; }));
    mesh.start(2);
    REQUIRE(mesh.soon([&] { return mesh.stage(0, "c") == "drained" && mesh.problems(1).empty(); }));
}

TEST_CASE("a removal that waits for another dead node says so, and ends when that one is removed", "[broker_retire]") {
    RetiringMesh mesh(5);
    mesh.create_on("t", {"d", "e"});
    mesh.kill_noticed(4);
    mesh.write(0, "t");
    mesh.kill_noticed(3);
    mesh.moves(0, RemoveNodeRequest{"e"});
    REQUIRE(mesh.soon([&] {
        return std::ranges::any_of(mesh.broker(1).health(mesh.now), [](const HealthProblem& each) {
            return each.kind == "retirement_stuck" && each.subject == "e" &&
                   Contains("start node 'd'").match(each.message);
        });
    }));
    mesh.moves(0, RemoveNodeRequest{"d", false, true});
    REQUIRE(mesh.soon([&] { return mesh.members(0).size() == 3 && mesh.problems(0).empty(); }));
    mesh.write(0, "t");
}

TEST_CASE("the majority rebuilds what it can of an absent node, and the minority nothing", "[broker_retire]") {
    RetiringMesh mesh(3, 3'000);
    mesh.create("t", 3, 2);
    mesh.create_on("only", {"a"});
    mesh.isolate(0);
    mesh.pass(2'900);
    CHECK_FALSE(mesh.has_logged(1, "replicas_rebuilding"));
    REQUIRE(mesh.soon([&] { return mesh.replicas(1, "t") == "bbbccc"; }));
    mesh.cut.clear();
    REQUIRE(mesh.soon([&] { return mesh.replicas(0, "t") == "bbbccc" && mesh.problems(0).empty(); }));
    mesh.pass(4'000);
    CHECK(mesh.replicas(1, "t") + mesh.replicas(1, "only") == "bbbccca");
    CHECK_FALSE(mesh.has_logged(0, "replicas_rebuilding"));
}

TEST_CASE("a dead node of the last release can be removed, which lets the feature level rise", "[broker_retire]") {
    MeshShell mesh(3, 0);
    const auto restart_upgraded = [&mesh](std::size_t i) {
        mesh.kill(i);
        mesh.feature_level.erase(i);
        mesh.start(i);
        mesh.pass(3'000);
    };
    for (std::size_t i = 0; i < 3; ++i) mesh.feature_level[i] = kOldestFeatureLevel;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    mesh.pass(3'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 3, 2, {}})) == ErrorCode::ok);
    restart_upgraded(0);
    restart_upgraded(1);
    mesh.kill(2);
    mesh.pass(1'000);
    CHECK(mesh.node(0).agreed_level == kOldestFeatureLevel);
    REQUIRE(MeshShell::error(mesh.ask(0, RemoveNodeRequest{"c"})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return std::ranges::count(mesh.node(1).remarks, "node_removed", &Remark::event) == 1; }));
    CHECK(mesh.until([&] { return mesh.node(0).agreed_level == kNewestFeatureLevel; }));
    mesh.start(2);
    CHECK(mesh.until([&] { return std::ranges::count(mesh.node(2).remarks, kRemovedEvent, &Remark::event) > 0; },
                     30'000));
}

// Mesh seed 7947.
TEST_CASE("a node that was drained in its pause places no replica on itself", "[broker_retire]") {
    RetiringMesh mesh(3);
    const bool is_drained = GENERATE(true, false);
    mesh.paused.insert(2);
    mesh.pass(5'000);
    if (is_drained) {
        REQUIRE(mesh.error(mesh.ask(0, DrainNodeRequest{"c"})) == ErrorCode::ok);
        REQUIRE(mesh.soon([&] { return mesh.stage(0, "c") == "drained"; }));
    }
    mesh.paused.clear();
    const ErrorCode error = mesh.error(mesh.ask(2, CreateTopicRequest{"t", 1, 3, {}}));
    REQUIRE(error == (is_drained ? ErrorCode::busy : ErrorCode::ok));
    if (!is_drained) return;
    REQUIRE(mesh.error(mesh.ask(2, CreateTopicRequest{"t", 1, 2, {}})) == ErrorCode::ok);
    CHECK(mesh.soon([&] { return mesh.replicas(0, "t") == "ab"; }));
}
