// Partitions move between the nodes of a mesh in memory.
#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/placement.h"
#include "node/core/replication/moves/move_driver.h"
#include "tests/unit/core/support/secured_mesh.h"

using namespace sedge;
using namespace sedge::node;

namespace {

using ReplicaNames = std::vector<std::string>;

// Nodes a, b, c and so on. The topic "t" has one partition, on the first `replicas` of them.
struct MovingMesh : MeshShell {
    explicit MovingMesh(std::size_t count, std::uint32_t replicas, std::size_t running = SIZE_MAX,
                        std::vector<std::pair<std::string_view, std::string_view>> config = {{"min_insync", "1"}})
        : MeshShell(count, std::min(count, running)) {
        wait_for_nodes(std::min(count, running));
        const CreateTopicRequest request{"t", 1, replicas, std::move(config)};
        REQUIRE(error(ask(0, request)) == ErrorCode::ok);
    }
    void wait_for_nodes(std::size_t count) {
        REQUIRE(
            until([&] { return body_of<ClusterInfoResponse>(ask(0, ClusterInfoRequest{})).nodes.size() == count; }));
        pass(4'000);  // for the voters and the feature level
    }
    TestAnswer move(const std::vector<std::string_view>& to, std::uint64_t rate = 0, std::size_t at = 0) {
        return ask(at, MovePartitionRequest{"t", {}, to, rate});
    }
    const TopicDescription& description(std::size_t at = 0, std::string_view topic = "t") {
        return broker(at).catalogue().find(topic)->description;
    }
    bool settles_on(const ReplicaNames& nodes, std::size_t at = 0, std::string_view topic = "t") {
        const auto is_settled = [&] {
            const auto leading = leader(topic);
            return !is_moving(description(at, topic), {}) && replicas_of(description(at, topic), {}) == nodes &&
                   leading && node(*leading).name == nodes.front();
        };
        const bool has_settled = until(is_settled, 40'000);
        pass(100);
        return has_settled;
    }
    void move_and_settle(const ReplicaNames& to) {
        REQUIRE(error(move({to.begin(), to.end()})) == ErrorCode::ok);
        REQUIRE(settles_on(to));
    }
    void fill(std::size_t records, std::size_t bytes = 10) {
        for (std::size_t i = 0; i < records; ++i)
            REQUIRE(error(ask(0, plain_record("t", std::string(bytes, 'x')))) == ErrorCode::ok);
    }
    MovesResponse moves(std::size_t at = 0) { return body_of<MovesResponse>(ask(at, ListMovesRequest{})); }
    ClusterHealthResponse health() { return body_of<ClusterHealthResponse>(ask(0, ClusterHealthRequest{})); }
    bool has_problem(std::string_view kind) {
        return std::ranges::count(health().problems, kind, &HealthProblem::kind) > 0;
    }
    bool has_logged(std::size_t at, std::string_view event) {
        return std::ranges::count(node(at).remarks, event, &Remark::event) > 0;
    }
    void restart(std::size_t at) {
        kill(at);
        start(at);
        pass(1'000);
    }
};

constexpr std::size_t kMovedRecordBytes = 10'000;

}  // namespace

TEST_CASE("a partition of a mesh of one grows, moves away and comes back with all its records", "[broker_moves]") {
    MovingMesh mesh(3, 1, 1);
    for (int start = 0; start < 3; ++start) {  // each start writes in an epoch of its own
        mesh.fill(3);
        mesh.restart(0);
    }
    const auto records = mesh.log(0, "t");
    mesh.start(1);
    mesh.start(2);
    mesh.wait_for_nodes(3);

    mesh.move_and_settle({"a", "b", "c"});
    CHECK(mesh.log(1, "t") == records);
    CHECK(mesh.log(2, "t") == records);

    mesh.move_and_settle({"c"});
    CHECK(mesh.log(0, "t").empty());
    CHECK(mesh.log(1, "t").empty());
    CHECK(mesh.has_logged(1, "move_started"));
    CHECK(mesh.has_logged(1, "move_finished"));
    mesh.fill(2);
    mesh.restart(0);

    mesh.move_and_settle({"a"});
    mesh.restart(0);
    REQUIRE(mesh.settles_on({"a"}));
    CHECK(values_of(mesh.ask(1, fetch_request("t", 0))).size() == 11);
}

TEST_CASE("a new order of the replicas changes the leader at once", "[broker_moves]") {
    MovingMesh mesh(3, 3);
    const std::uint64_t began_ms = mesh.now.monotonic_ms;
    mesh.move_and_settle({"c", "a", "b"});
    CHECK(mesh.now.monotonic_ms - began_ms < BrokerOptions().restore_leader_ms / 10);
    CHECK(mesh.view(2, "t").value().isr.size() == 3);
}

TEST_CASE("a move keeps to its rate, shows its progress, and is no health problem", "[broker_moves]") {
    MovingMesh mesh(3, 2);
    mesh.fill(50, kMovedRecordBytes);
    const std::uint64_t began_ms = mesh.now.monotonic_ms;
    REQUIRE(MeshShell::error(mesh.move({"c", "b"}, 100'000)) == ErrorCode::ok);
    mesh.pass(2'500);
    const MovesResponse listed = mesh.moves(2);
    REQUIRE(listed.count == 1);
    CHECK(listed.moves.at(0).from == ReplicaNames{"a", "b"});
    CHECK(listed.moves.at(0).state == "copying");
    CHECK(listed.bytes_total > 50 * kMovedRecordBytes);
    CHECK(listed.bytes_copied > 150'000);
    CHECK(listed.bytes_copied < 350'000);
    const auto described = body_of<TopicResponse>(mesh.ask(2, DescribeTopicRequest{"t"})).topic.partitions.at(0);
    CHECK(described.replicas == ReplicaNames{"a", "b", "c"});
    CHECK(described.moving_to == ReplicaNames{"c", "b"});

    bool was_healthy = true;
    REQUIRE(mesh.until([&] {
        was_healthy = was_healthy && mesh.health().healthy;
        return !is_moving(mesh.description(), {});
    }));
    CHECK(was_healthy);
    CHECK(mesh.now.monotonic_ms - began_ms > 4'500);
    CHECK(mesh.now.monotonic_ms - began_ms < 6'500);
    CHECK(mesh.moves().count == 0);
}

TEST_CASE("a partition moves although its producer is faster than the rate, and hardly pauses", "[broker_moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(10, kMovedRecordBytes);
    REQUIRE(MeshShell::error(mesh.move({"b"}, 50'000)) == ErrorCode::ok);
    std::uint64_t stored_ms = mesh.now.monotonic_ms, longest_pause_ms = 0;
    for (int i = 0; i < 500 && is_moving(mesh.description(), {}); ++i) {
        if (MeshShell::error(mesh.ask(2, plain_record("t", std::string(2'000, 'y')))) == ErrorCode::ok)
            longest_pause_ms =
                std::max(longest_pause_ms, mesh.now.monotonic_ms - std::exchange(stored_ms, mesh.now.monotonic_ms));
        mesh.pass(10);
    }
    CHECK_FALSE(is_moving(mesh.description(), {}));
    CHECK(longest_pause_ms < 100);
}

TEST_CASE("a copy of a log without replicas goes on where it was interrupted", "[broker_moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(20, kMovedRecordBytes);
    mesh.restart(0);
    mesh.fill(1);
    REQUIRE(MeshShell::error(mesh.move({"b"}, 100'000)) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.log(1, "t").size() >= 5; }));
    const std::uint64_t log = mesh.view(1, "t").value().log;
    const auto records = mesh.log(0, "t");
    mesh.restart(GENERATE(std::size_t{0}, std::size_t{1}));
    REQUIRE(mesh.settles_on({"b"}));
    CHECK(mesh.view(1, "t").value().log == log);
    CHECK(mesh.log(1, "t") == records);
    CHECK(mesh.node(1).kept_aside.empty());
}

TEST_CASE("a move to a node that dies is reported as stuck, and can be cancelled", "[broker_moves]") {
    MovingMesh mesh(3, 2);
    mesh.fill(20, kMovedRecordBytes);
    REQUIRE(MeshShell::error(mesh.move({"c"}, 20'000)) == ErrorCode::ok);
    mesh.pass(1'000);
    mesh.kill(2);
    mesh.pass(5'000);
    CHECK(mesh.moves(1).moves.at(0).reason == "node c is down");
    CHECK_FALSE(mesh.has_problem("move_stuck"));
    mesh.pass(MoveDriver::kStuckMs);
    CHECK(mesh.has_problem("move_stuck"));

    const auto cancelled = body_of<MovesResponse>(mesh.ask(1, CancelMovesRequest{}));
    CHECK(cancelled.moves.at(0).to == ReplicaNames{"c"});
    REQUIRE(mesh.settles_on({"a", "b"}));
    CHECK(mesh.has_logged(0, "move_cancelled"));
    CHECK_FALSE(mesh.has_problem("move_stuck"));
    CHECK(body_of<MovesResponse>(mesh.ask(1, CancelMovesRequest{"t"})).count == 0);
    mesh.start(2);
    CHECK(mesh.until([&] { return mesh.log(2, "t").empty(); }));
}

TEST_CASE("a cancel is refused if it would leave fewer replicas than min_insync", "[broker_moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(20, kMovedRecordBytes);
    REQUIRE(MeshShell::error(mesh.move({"a", "b", "c"}, 20'000)) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, AlterTopicRequest{"t", {{"replicas", "3"}, {"min_insync", "2"}}})) ==
            ErrorCode::ok);
    CHECK(MeshShell::error(mesh.ask(0, CancelMovesRequest{})) == ErrorCode::invalid_config);
    CHECK(target_of(mesh.description(), {}).size() == 3);
}

TEST_CASE("a dead old replica does not block a move, and deletes its log when it returns", "[broker_moves]") {
    MovingMesh mesh(3, 2);
    mesh.fill(5);
    mesh.kill(1);
    mesh.move_and_settle({"c", "a"});
    mesh.start(1);
    CHECK_FALSE(mesh.log(1, "t").empty());
    CHECK(mesh.until([&] { return mesh.log(1, "t").empty(); }));
}

TEST_CASE("a new replica knows the producers whose records have expired", "[broker_moves]") {
    MovingMesh mesh(3, 1, 3, {{"retention", "1s"}});
    const auto produce = [&](std::uint32_t sequence) {
        return mesh.ask(2, batch_request("t"), make_batch({"x"}, {7, 0, sequence}));
    };
    REQUIRE(MeshShell::error(produce(0)) == ErrorCode::ok);
    REQUIRE(MeshShell::error(produce(1)) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.view(0, "t").value().start == Offset{2}; }));
    mesh.move_and_settle({"b"});
    mesh.restart(1);
    REQUIRE(mesh.settles_on({"b"}));
    const auto repeated = body_of<ProduceResponse>(produce(1));
    CHECK(repeated.duplicate);
    CHECK(repeated.offset == Offset{1});
    CHECK(body_of<ProduceResponse>(produce(2)).offset == Offset{2});
}

TEST_CASE("a replica that begins anew knows the expired producers, also if its request was answered twice",
          "[broker_moves]") {
    MovingMesh mesh(3, 2, 3, {{"retention", "1s"}, {"min_insync", "1"}});
    mesh.move_and_settle({"a", "b"});
    const auto produce = [&](std::uint32_t sequence) {
        return mesh.ask(2, batch_request("t"), make_batch({"x"}, {7, 0, sequence}));
    };
    REQUIRE(MeshShell::error(produce(0)) == ErrorCode::ok);
    mesh.kill(1);
    REQUIRE(MeshShell::error(produce(1)) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.view(0, "t").value().start == Offset{2}; }));
    mesh.start(1);
    REQUIRE(mesh.until([&] { return mesh.view(1, "t").value().epoch == mesh.view(0, "t").value().epoch; }));
    mesh.paused.insert(0);
    mesh.pass(2 * mesh_limits::kAskAgainMs);
    mesh.paused.clear();
    mesh.move_and_settle({"b"});
    CHECK(body_of<ProduceResponse>(produce(1)).duplicate);
}

TEST_CASE("a redirected move goes on from the replica that it has left out, if the leader cannot be repaired",
          "[broker_moves]") {
    MovingMesh mesh(4, 1);
    mesh.fill(3);
    mesh.node(3).is_stalled = true;
    REQUIRE(MeshShell::error(mesh.move({"a", "b", "d"})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.log(1, "t").size() == 3; }));
    mesh.node(0).damaged.emplace(mesh.view(0, "t").value().id, 1);
    mesh.node(0).can_repair = false;
    mesh.node(3).is_stalled = false;
    mesh.kill(1);
    mesh.restart(0);
    REQUIRE(MeshShell::error(mesh.move({"c"})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.has_problem("records_damaged"); }));
    mesh.start(1);
    REQUIRE(mesh.settles_on({"c"}));
    CHECK(values_of(mesh.ask(0, fetch_request("t", 0))).size() == 3);
}

TEST_CASE("a log without replicas moves with its skipped offsets, and with damage that is given up", "[broker_moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(3);
    REQUIRE(MeshShell::error(mesh.ask(0, SkipOffsetsRequest{"t", {}, Offset{3}, Offset{10}})) == ErrorCode::ok);
    mesh.fill(3);
    mesh.node(0).damaged.emplace(mesh.view(0, "t").value().id, 1);
    mesh.restart(0);
    REQUIRE(MeshShell::error(mesh.move({"b"})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.has_problem("records_damaged"); }));
    CHECK(mesh.moves().moves.at(0).reason == "the records at offset 1 are damaged on the leader");
    REQUIRE(MeshShell::error(mesh.ask(0, RecoverTopicRequest{"t", PartitionIndex{}, true, true})) == ErrorCode::ok);
    REQUIRE(mesh.settles_on({"b"}));
    CHECK(body_of<ErrorResponse>(mesh.ask(0, fetch_request("t", 1))).next_offset == Offset{2});
    CHECK(body_of<ErrorResponse>(mesh.ask(0, fetch_request("t", 3))).next_offset == Offset{10});
    CHECK(values_of(mesh.ask(0, fetch_request("t", 10))).size() == 3);
}

TEST_CASE("a moved partition with one replica and durability=os recovers by itself from a power cut",
          "[broker_moves]") {
    MovingMesh mesh(3, 1, 3, {{"durability", "os"}});
    mesh.fill(3);
    mesh.move_and_settle({"b"});
    ++mesh.node(1).boot;
    mesh.restart(1);
    REQUIRE(mesh.settles_on({"b"}));
    CHECK(values_of(mesh.ask(0, fetch_request("t", 0))).size() == 3);
    CHECK(mesh.until([&] { return mesh.health().healthy; }));
}

TEST_CASE("a fetch that waits at an old replica is sent to the new leader", "[broker_moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(2);
    const std::uint64_t waiting = mesh.send(0, fetch_request("t", 2, 60'000));
    mesh.move_and_settle({"b"});
    CHECK(MeshShell::error(mesh.take(waiting).value()) == ErrorCode::not_leader);
}

TEST_CASE("a bad move is refused before anything changes", "[broker_moves]") {
    MovingMesh mesh(5, 3, 5, {{"min_insync", "2"}});
    mesh.kill(4);
    mesh.pass(2'000);
    const auto refusal = [&](const std::vector<std::string_view>& to) { return message_of(mesh.move(to)); };
    CHECK_THAT(refusal({}), Catch::Contains("last copy"));
    CHECK_THAT(refusal({"a", "x"}), Catch::Contains("there is no node 'x'"));
    CHECK_THAT(refusal({"a", "a"}), Catch::Contains("named twice"));
    CHECK_THAT(refusal({"a", "e"}), Catch::Contains("node 'e'"));
    CHECK_THAT(refusal({"d"}), Catch::Contains("min_insync=2"));
    CHECK_THAT(refusal(std::vector<std::string_view>(8, "a")), Catch::Contains("at most 7"));
    CHECK(MeshShell::error(mesh.ask(0, MovePartitionRequest{"t", PartitionIndex{1}, {"a", "b"}})) ==
          ErrorCode::unknown_partition);
    CHECK(MeshShell::error(mesh.ask(0, MovePartitionRequest{"u", {}, {"a", "b"}})) == ErrorCode::unknown_topic);
    CHECK(MeshShell::error(mesh.ask(0, CancelMovesRequest{std::nullopt, PartitionIndex{0}})) == ErrorCode::bad_request);
    CHECK(body_of<MovesResponse>(mesh.move({"a", "b", "c"})).count == 0);
    CHECK(mesh.description().placement.version == 0);
}

TEST_CASE("a user is shown only the moves of the topics that it may see", "[broker_moves]") {
    SecuredMesh mesh(3);
    mesh.pass(3'000);
    for (const std::string_view topic : {"open", "secret"}) {
        REQUIRE(MeshShell::error(mesh.ask(0, create_request(topic))) == ErrorCode::ok);
        for (int i = 0; i < 5; ++i) mesh.ask(0, plain_record(topic, std::string(kMovedRecordBytes, 'x')));
        REQUIRE(MeshShell::error(mesh.ask(0, MovePartitionRequest{topic, {}, {"c"}, 1'000})) == ErrorCode::ok);
    }
    const Principal user = mesh.add_user("ann", {{Operation::read, ResourceKind::topic, "open"}});
    mesh.pass(1'000);
    const auto listed = body_of<MovesResponse>(mesh.ask_as(user, 2, ListMovesRequest{}));
    REQUIRE(listed.count == 1);
    CHECK(listed.moves.at(0).topic == "open");
    CHECK(listed.bytes_total == listed.moves.at(0).bytes_total);
    CHECK(body_of<MovesResponse>(mesh.ask(2, ListMovesRequest{})).count == 2);
}

TEST_CASE("a full node that drops its oldest records gets its replica of the groups", "[moves]") {
    MeshShell mesh(2, 0);
    mesh.drops_oldest_when_full = true;
    mesh.start(0);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    const CommitOffsetsRequest commit{"g", "", 0, {{"t", {}, Offset{}}}, false};
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(0, commit)) == ErrorCode::ok; }));
    mesh.start(1);
    REQUIRE(
        mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(1, ClusterInfoRequest{})).nodes.size() == 2; }));
    mesh.set_full(1, true);
    CHECK(mesh.until(
        [&] {
            const auto groups = body_of<TopicResponse>(mesh.ask(0, DescribeTopicRequest{kGroupsTopic})).topic;
            return std::ranges::all_of(groups.partitions,
                                       [](const PartitionInfo& each) { return each.isr.size() == 2; });
        },
        30'000));
}

TEST_CASE("a new disk does not lead a partition that has moved away, whatever a peer has missed", "[moves]") {
    MovingMesh mesh(3, 1);
    mesh.fill(3);
    mesh.pass(1'000);
    const auto cut_from_b = [&](std::size_t node) { mesh.cut.insert({{1, node}, {node, 1}}); };
    cut_from_b(2);
    mesh.cut.insert({{0, 2}, {2, 0}});
    mesh.move_and_settle({"b"});
    mesh.kill(0);
    mesh.wipe(0);
    mesh.cut.clear();
    cut_from_b(0);
    cut_from_b(2);
    mesh.pass(5'000);
    mesh.paused.insert(1);
    REQUIRE(replicas_of(mesh.description(2), {}) == ReplicaNames{"a"});
    auto away = std::move(mesh.node(1).broker);  // so that the new node joins through c
    mesh.start(0);
    mesh.node(1).broker = std::move(away);
    const auto keeps_it = [&] { return mesh.view(0, "t").value_or(Broker::PartitionView{}).is_kept; };
    CHECK_FALSE(mesh.until(keeps_it, 3'000));

    mesh.paused.clear();
    mesh.cut.clear();
    CHECK_FALSE(mesh.until(keeps_it, 10'000));
    CHECK(MeshShell::error(mesh.ask(0, plain_record("t", "after"))) == ErrorCode::ok);
    CHECK(mesh.view(1, "t").value().end == Offset{4});
}
