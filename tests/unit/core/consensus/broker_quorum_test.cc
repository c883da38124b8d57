// force_quorum, and reads on a node that is cut off.
#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/three_nodes.h"

namespace sedge::node {
namespace {

using Texts = std::vector<std::string>;

// Node 0 is the only voter. The topic "t" has the record "a" on both nodes.
struct TwoNodeMesh : MeshShell {
    TwoNodeMesh() : MeshShell(2) {
        pass(4'000);
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 2, {{"min_insync", "1"}}})) == ErrorCode::ok);
        write(0, "t", "a");
        pass(1'000);
    }
    void write(std::size_t i, std::string_view topic, std::string_view value) {
        REQUIRE(until([&] { return error(ask(i, plain_record(topic, value))) == ErrorCode::ok; }, 5'000));
    }
    ErrorCode force(std::size_t i) { return error(ask(i, ForceQuorumRequest{true})); }
    bool is_in_sync() { return leader("t") && view(*leader("t"), "t")->isr.size() == 2; }
};

void isolate_node(MeshShell& mesh, std::size_t node, std::size_t count) {
    for (std::size_t other = 0; other < count; ++other) {
        if (other != node) mesh.cut.insert({{node, other}, {other, node}});
    }
}

FetchRequest fetch_anywhere(std::uint64_t offset, std::uint32_t max_wait_ms = 0) {
    FetchRequest request = fetch_request("t", offset, max_wait_ms);
    request.any_replica = true;
    return request;
}

}  // namespace

TEST_CASE("a quorum is not forced without consent, or while a majority is alive", "[broker_quorum]") {
    TwoNodeMesh mesh;
    CHECK(mesh.force(0) == ErrorCode::invalid_config);
    CHECK(mesh.force(1) == ErrorCode::invalid_config);
    mesh.kill(0);
    CHECK(MeshShell::error(mesh.ask(1, ForceQuorumRequest{false})) == ErrorCode::bad_request);

    ThreeNodes three;
    three.kill(2);
    CHECK(MeshShell::error(three.ask(0, ForceQuorumRequest{true})) == ErrorCode::invalid_config);
}

TEST_CASE("the survivor of two that is the voter stops waiting for the other log", "[broker_quorum]") {
    TwoNodeMesh mesh;
    mesh.kill(0);
    mesh.kill(1);
    mesh.start(0);
    mesh.pass(5'000);
    REQUIRE(!mesh.leader("t"));
    CHECK(body_of<ForceQuorumResponse>(mesh.ask(0, ForceQuorumRequest{true})).fenced == Texts{"b"});
    mesh.write(0, "t", "b");
    mesh.start(1);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }));
    CHECK(values_of(mesh.ask(1, fetch_request("t", 0))) == Texts{"a", "b"});
}

TEST_CASE("the survivor of two goes on, and the voter rejoins as a follower", "[broker_quorum]") {
    TwoNodeMesh mesh;
    mesh.kill(0);
    if (GENERATE(false, true)) {  // it then knows no partition's register
        mesh.kill(1);
        mesh.start(1);
    }
    const auto forced = body_of<ForceQuorumResponse>(mesh.ask(1, ForceQuorumRequest{true}));
    CHECK(forced.voters == Texts{"b"});
    CHECK(forced.fenced == Texts{"a"});
    CHECK(mesh.force(1) == ErrorCode::ok);  // a repetition changes nothing
    mesh.write(1, "t", "b");
    CHECK(MeshShell::error(mesh.ask(1, create_request("new"))) == ErrorCode::ok);
    mesh.kill(1);
    mesh.start(1);
    mesh.write(1, "t", "c");

    mesh.start(0);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync() && mesh.view(0, "new"); }));
    CHECK(values_of(mesh.ask(0, fetch_request("t", 0))) == Texts{"a", "b", "c"});
    CHECK(mesh.log(0, "t") == mesh.log(1, "t"));
    CHECK(mesh.node(0).kept_aside.empty());
}

TEST_CASE("a fenced voter that went on alone sets aside what only it has", "[broker_quorum]") {
    TwoNodeMesh mesh;
    isolate_node(mesh, 0, 2);
    mesh.pass(4'000);
    mesh.write(0, "t", "theirs");
    REQUIRE(MeshShell::error(mesh.ask(0, create_request("alone"))) == ErrorCode::ok);
    mesh.write(0, "alone", "x");
    REQUIRE(MeshShell::error(mesh.ask(0, create_request("both", 3))) == ErrorCode::ok);
    mesh.write(0, "both", "y");
    REQUIRE(mesh.force(1) == ErrorCode::ok);
    mesh.write(1, "t", "ours");
    REQUIRE(MeshShell::error(mesh.ask(1, create_request("both"))) == ErrorCode::ok);
    if (GENERATE(false, true)) {
        mesh.kill(0);
        mesh.start(0);
        mesh.pass(3'000);
    }

    mesh.cut.clear();
    REQUIRE(mesh.until([&] {
        const auto both = mesh.view(0, "both");
        return mesh.is_in_sync() && !mesh.view(0, "alone") && both && both->id == mesh.view(1, "both")->id;
    }));
    mesh.pass(1'000);
    CHECK(values_of(mesh.ask(0, fetch_request("t", 0))) == Texts{"a", "ours"});
    CHECK(mesh.node(0).kept_aside.size() == 3);
    CHECK(mesh.node(0).kept_committed);
    CHECK(!mesh.view(1, "alone"));
}

TEST_CASE("two survivors that force at once begin one generation", "[broker_quorum]") {
    MeshShell mesh(5);
    mesh.pass(6'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 5, {}})) == ErrorCode::ok);
    for (const std::size_t lost : {0u, 1u, 2u}) mesh.kill(lost);
    const std::uint64_t first = mesh.send(4, ForceQuorumRequest{true});
    CHECK(body_of<ForceQuorumResponse>(mesh.ask(3, ForceQuorumRequest{true})).voters == Texts{"d"});
    mesh.pass(100);
    const auto other = mesh.take(first);
    CHECK((other && body_of<ForceQuorumResponse>(*other).voters == Texts{"d"}));
    CHECK(mesh.until([&] { return mesh.leader("t") && mesh.view(*mesh.leader("t"), "t")->isr.size() == 2; }));
}

TEST_CASE("of two parts that were both forced, one stops and says why", "[broker_quorum]") {
    ThreeNodes mesh;
    mesh.pass(4'000);  // until the mesh has agreed on its feature level
    mesh.kill(2);
    isolate_node(mesh, 0, 3);
    REQUIRE(MeshShell::error(mesh.ask(0, ForceQuorumRequest{true})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(1, ForceQuorumRequest{true})) == ErrorCode::ok);
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return !mesh.runs(0) || !mesh.runs(1); }));
    mesh.pass(2'000);
    CHECK(mesh.runs(0) != mesh.runs(1));
    CHECK_THAT(mesh.node(mesh.runs(0) ? 1 : 0).last_words, Catch::Contains("forced both here and in another part"));
}

TEST_CASE("a mesh is forced before it has agreed on its feature level", "[broker_quorum]") {
    const bool has_old_member = GENERATE(false, true);
    MeshShell mesh(2, 0);
    if (has_old_member) mesh.feature_level[0] = kOldestFeatureLevel;
    mesh.start(0);
    mesh.pass(1'000);
    mesh.start(1);
    for (int step = 0; step < 1'000 && MeshShell::error(mesh.ask(1, MetadataRequest{})) != ErrorCode::ok; ++step)
        mesh.pass(1);
    mesh.kill(0);
    REQUIRE(mesh.node(1).agreed_level == kOldestFeatureLevel);

    const ErrorCode outcome = MeshShell::error(mesh.ask(1, ForceQuorumRequest{true}));
    CHECK(outcome == ErrorCode::ok);
    CHECK(mesh.node(1).agreed_level == (has_old_member ? kOldestFeatureLevel : kNewestFeatureLevel));
    CHECK(MeshShell::error(mesh.ask(1, create_request("new"))) == ErrorCode::ok);
    mesh.start(0);
    CHECK(mesh.until([&] { return mesh.view(0, "new").has_value(); }));
}

TEST_CASE("a forced quorum that was never durable leaves no trace", "[broker_quorum]") {
    TwoNodeMesh mesh;
    mesh.kill(0);
    mesh.node(1).is_stalled = true;
    const std::uint64_t request = mesh.send(1, ForceQuorumRequest{true});
    mesh.pass(2'500);
    mesh.start(0);
    mesh.pass(1'000);
    const auto answer = mesh.take(request);
    CHECK((!answer || MeshShell::error(*answer) != ErrorCode::ok));
    mesh.kill(1);
    mesh.node(1).is_stalled = false;
    mesh.start(1);
    mesh.write(0, "t", "b");
    mesh.pass(2'000);
    for (const std::size_t node : {0U, 1U}) {
        const std::vector<Metric> metrics = mesh.broker(node).metrics();
        const auto forced = std::ranges::find(metrics, "sedge_forced_quorums", &Metric::name);
        CHECK((forced != metrics.end() && forced->value == 0));
    }
}

TEST_CASE("a node that is cut off serves its committed records, and keeps nobody waiting", "[broker_quorum]") {
    ThreeNodes mesh;
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "a"))) == ErrorCode::ok);
    const std::size_t follower = (mesh.leader("t").value_or(0) + 1) % 3;
    mesh.pass(mesh_limits::kWatermarkEveryMs + 1'000);
    const std::uint64_t waiting = mesh.send(follower, fetch_anywhere(1, 60'000));
    mesh.pass(3'000);
    REQUIRE(!mesh.take(waiting));

    isolate_node(mesh, follower, 3);
    mesh.pass(2 * mesh_limits::kSilenceMs);
    const auto ended = mesh.take(waiting);
    CHECK((ended && MeshShell::error(*ended) == ErrorCode::not_leader));
    if (GENERATE(false, true)) {
        mesh.kill(follower);
        mesh.start(follower);
    }
    CHECK(values_of(mesh.ask(follower, fetch_anywhere(0))) == Texts{"a"});
    CHECK(MeshShell::error(mesh.ask(follower, fetch_anywhere(1, 60'000))) == ErrorCode::not_leader);
    CHECK(MeshShell::error(mesh.ask(follower, fetch_request("t", 0))) == ErrorCode::not_leader);
    mesh.pass(mesh_limits::kSilenceMs);
    ListOffsetsRequest end{"t", PartitionIndex{}};
    CHECK(MeshShell::error(mesh.ask(follower, end)) == ErrorCode::not_leader);
    end.any_replica = true;
    CHECK(body_of<ListOffsetsResponse>(mesh.ask(follower, end)).offset == Offset{1});
}

}  // namespace sedge::node
