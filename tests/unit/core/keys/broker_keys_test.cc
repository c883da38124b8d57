// Gets and conditional writes at the moments that a simulation meets only by chance.
#include "schema/topics/partitioner.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

class TableMesh : public SecuredMesh {
  public:
    TableMesh() : SecuredMesh(3) {
        REQUIRE(until([&] { return node(0).agreed_level == kNewestFeatureLevel; }));
        administer(CreateTopicRequest{"t", 1, 3, {{"cleanup", "compact"}, {"partitions_fixed", "true"}}});
        administer(put("first", {.if_absent = true}));
        REQUIRE(until([&] {
            return body_of<TopicResponse>(ask(0, DescribeTopicRequest{"t"})).topic.partitions[0].isr.size() == 3;
        }));
    }

    static ProduceRequest put(std::string_view value, KeyCondition condition, std::string_view key = "k") {
        ProduceRequest request{"t", PartitionIndex{}, Acks::all, false, as_bytes(key), as_bytes(value), {}, {}};
        request.condition = condition;
        return request;
    }
    std::size_t head() { return leader("t").value_or(0); }
    // Of a topic with one replica.
    std::size_t holder_of(std::string_view topic) {
        const auto name =
            body_of<TopicResponse>(ask(0, DescribeTopicRequest{topic})).topic.partitions[0].replicas.at(0);
        std::size_t index = 0;
        while (node(index).name != name) ++index;
        return index;
    }
    std::string value_at(std::size_t at, std::string_view topic = "t", std::string_view key = "k") {
        const TestAnswer answer = ask_as(kAdminPrincipal, at, GetKeyRequest{topic, as_bytes(key)});
        if (error(answer) != ErrorCode::ok) return std::string(to_string(error(answer)));
        return std::string(
            as_text(body_of<GetKeyResponse>(answer).record.value_or(KeyRecord{}).value.value_or(Buffer())));
    }
};

TEST_CASE("a deposed leader gives no old value, and judges no condition", "[keys]") {
    TableMesh mesh;
    const std::size_t old = mesh.head(), other = (old + 1) % 3;
    CHECK(mesh.value_at(old) == "first");
    mesh.isolate(old);
    REQUIRE(
        mesh.until([&] { return MeshShell::error(mesh.ask(other, TableMesh::put("second", {}))) == ErrorCode::ok; }));
    CHECK(MeshShell::error(mesh.ask(old, GetKeyRequest{"t", as_bytes("k")})) != ErrorCode::ok);
    const ErrorCode code = MeshShell::error(mesh.ask(old, TableMesh::put("third", {Offset{1}})));
    CHECK((code != ErrorCode::ok && code != ErrorCode::condition_failed));
    mesh.cut.clear();
    CHECK(mesh.until([&] { return mesh.value_at(old) == "second"; }));
}

TEST_CASE("one user's searches without an index take one disk read at a time", "[keys]") {
    BrokerOptions options;
    options.key_index_bytes = options.recent_bytes = 0;
    BrokerShell shell(options);
    REQUIRE(shell.error_of(CreateTopicRequest{"t", 1, 1, {{"cleanup", "compact"}}}) == ErrorCode::ok);
    REQUIRE(shell.error_of(TableMesh::put("first", {})) == ErrorCode::ok);
    const GetKeyRequest get{"t", as_bytes("k")};
    REQUIRE(shell.error_of(get) == ErrorCode::ok);
    for (int count = 0; count < 10; ++count) shell.send("c" + std::to_string(count), get);
    shell.turn();
    CHECK(shell.reads.size() == 1);
    shell.settle();
    CHECK(shell.answers.size() == 10);
    for (const TestAnswer& each : shell.answers) CHECK(body_of<GetKeyResponse>(each).record.has_value());
}

TEST_CASE("a node that has missed a topic's growth gives no old value", "[keys]") {
    TableMesh mesh;
    mesh.administer(CreateTopicRequest{"grows", 1, 1, {{"cleanup", "compact"}}});
    std::string key = "k";
    while (partition_of_key(as_bytes(key), 2).value != 1) key += 'k';
    const auto put = [&](std::size_t at, std::uint32_t partition, std::string_view value) {
        ProduceRequest request = TableMesh::put(value, {}, key);
        request.topic = "grows";
        request.partition = PartitionIndex{partition};
        return mesh.until([&] { return MeshShell::error(mesh.ask(at, request)) == ErrorCode::ok; });
    };
    const auto get = [&](std::size_t at) { return mesh.value_at(at, "grows", key); };
    REQUIRE(put(0, 0, "old"));
    const std::size_t holder = mesh.holder_of("grows"), other = (holder + 1) % 3;
    mesh.isolate(holder);
    CHECK(get(holder) == "not_leader");  // at its deadline
    mesh.pass(5'000);
    mesh.administer(AlterTopicRequest{"grows", {{"partitions", "2"}}}, other);
    REQUIRE(put(other, 1, "new"));
    CHECK(get(holder) == "not_leader");
    mesh.cut.clear();
    std::string value;
    REQUIRE(mesh.until([&] { return (value = get(holder)) == "old" || value == "new"; }));
    CHECK(value == "new");
}

TEST_CASE("a get asks the voters without a write, and not at all with fixed partitions", "[keys]") {
    TableMesh mesh;
    mesh.administer(CreateTopicRequest{"may_grow", 1, 1, {{"cleanup", "compact"}}});
    mesh.administer(CreateTopicRequest{"fixed", 1, 1, {{"cleanup", "compact"}, {"partitions_fixed", "true"}}});
    mesh.pass(10'000);
    const auto writes = [&] { return mesh.node(0).stored.size() + mesh.node(1).stored.size(); };
    const std::size_t before = writes();
    for (std::size_t round = 0; round < 30; ++round) CHECK(mesh.value_at(round % 3, "may_grow").empty());
    CHECK(writes() == before);
    const std::size_t holder = mesh.holder_of("fixed");
    mesh.isolate(holder);
    mesh.pass(5'000);
    CHECK(mesh.value_at(holder, "fixed").empty());
}

TEST_CASE("a refusal waits until the write that it names is committed", "[keys]") {
    TableMesh mesh;
    const std::size_t head = mesh.head(), follower = (head + 1) % 3;
    mesh.node(follower).is_stalled = true;
    const std::uint64_t winner = mesh.send(head, TableMesh::put("a", {Offset{0}}));
    const std::uint64_t loser = mesh.send(head, TableMesh::put("b", {Offset{0}}));
    mesh.pass(100);
    CHECK((!mesh.take(winner) && !mesh.take(loser)));
    CHECK(mesh.value_at(head) == "first");
    mesh.node(follower).is_stalled = false;
    CHECK(MeshShell::error(mesh.await(winner)) == ErrorCode::ok);
    const TestAnswer refusal = mesh.await(loser);
    CHECK((MeshShell::error(refusal) == ErrorCode::condition_failed &&
           body_of<ErrorResponse>(refusal).next_offset == Offset{1}));
}

TEST_CASE("a write that is cut off leaves no trace in the index", "[keys]") {
    TableMesh mesh;
    const std::size_t old = mesh.head(), other = (old + 1) % 3;
    mesh.isolate(old);
    mesh.send(old, TableMesh::put("lost", {Offset{0}}));
    REQUIRE(mesh.until(
        [&] { return MeshShell::error(mesh.ask(other, TableMesh::put("x", {}, "other"))) == ErrorCode::ok; }));
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return mesh.head() == old && mesh.value_at(old) == "first"; }, 120'000));
    mesh.administer(TableMesh::put("next", {Offset{0}}), old);
}

TEST_CASE("a full disk refuses a conditional write, and still answers a get", "[keys]") {
    TableMesh mesh;
    const std::string large(kLargeRecordBytes / 16, 'x');
    for (std::size_t at = 0; at < 3; ++at) mesh.set_full(at, true);
    REQUIRE(mesh.until([&] {
        return MeshShell::error(mesh.ask(mesh.head(), TableMesh::put(large, {}, "filler"))) == ErrorCode::disk_full;
    }));
    CHECK(mesh.until([&] {
        return MeshShell::error(mesh.ask(mesh.head(), TableMesh::put(large, {Offset{0}}))) == ErrorCode::disk_full;
    }));
    CHECK(mesh.value_at(0) == "first");
}

TEST_CASE("one request skips a bounded number of offsets", "[keys]") {
    TableMesh mesh;
    ProduceRequest request = TableMesh::put("far", {Offset{0}});
    request.min_offset = Offset{5'000'000};
    CHECK(MeshShell::error(mesh.ask(mesh.head(), request)) == ErrorCode::busy);
    CHECK(body_of<ProduceResponse>(mesh.ask(mesh.head(), request)).offset == request.min_offset);
    mesh.kill(mesh.head());
    CHECK(mesh.until([&] { return mesh.leader("t") && mesh.value_at(mesh.head()) == "far"; }));
}

TEST_CASE("a permission by key holds at a node that forwards", "[keys]") {
    TableMesh mesh;
    const Principal user = mesh.add_user("pump");
    for (const Operation operation : {Operation::read, Operation::write})
        mesh.administer(AddPermissionRequest{kEveryUser, operation, ResourceKind::topic, "t", "dev/{user}/#"});
    mesh.pass(50);
    for (std::size_t at = 0; at < 3; ++at) {
        const auto error_of = [&](const RequestBody& request) {
            return MeshShell::error(mesh.ask_as(user, at, request));
        };
        CHECK(error_of(TableMesh::put("v", {}, "dev/pump/t")) == ErrorCode::ok);
        CHECK(error_of(TableMesh::put("v", {Offset{0}})) == ErrorCode::not_authorized);
        CHECK(error_of(GetKeyRequest{"t", as_bytes("dev/pump/t")}) == ErrorCode::ok);
        CHECK(error_of(GetKeyRequest{"t", as_bytes("k"), PartitionIndex{}}) == ErrorCode::not_authorized);
        // The client's own claim about its permissions counts for nothing.
        const FetchRequest fetch{.topic = "t",
                                 .partition = {},
                                 .offset = {},
                                 .plain = true,
                                 .isolation = Isolation::committed,
                                 .permitted = {"#"}};
        CHECK(body_of<FetchResponse>(mesh.ask_as(user, at, fetch)).records.size() == at + 1);
    }
}

}  // namespace
}  // namespace sedge::node
