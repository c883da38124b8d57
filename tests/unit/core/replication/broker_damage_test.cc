// Damaged records on the only log that is in sync: everybody is told, another replica mends it if there is one, and a user may give them up.
#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kDamaged = 3;
constexpr std::string_view kCommand = "To give them up: sedge topic recover t -p 0 --damaged --accept-loss";

// Five nodes, of which three keep "t". One of its replicas has two records, one has all six and is down, and the leader, alone in sync, cannot
// read the fourth.
struct DamagedLeader : MeshShell {
    DamagedLeader() : MeshShell(5) {
        REQUIRE(until([&] { return body_of<ClusterInfoResponse>(ask(0, ClusterInfoRequest{})).voters == 5; }));
        REQUIRE(until([&] { return error(ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "1"}}})) == ErrorCode::ok; }));
        REQUIRE(until([&] { return in_sync(3); }));
        leading = *leader("t");
        std::vector<std::size_t> others;
        for (std::size_t i = 0; i < 5; ++i) {
            if (view(i, "t")->is_kept && i != leading) others.push_back(i);
            if (!view(i, "t")->is_kept) witness = i;
        }
        behind = others[0];
        complete = others[1];
        produce(2);
        kill(behind);
        REQUIRE(until([&] { return in_sync(2); }));
        produce(4);
        kill(complete);
        REQUIRE(until([&] { return in_sync(1); }));
        kill(leading);  // what it has in memory is not damaged
        start(leading);
        REQUIRE(until([&] { return leader("t") == leading; }));
        node(leading).damaged.emplace(view(leading, "t")->id, kDamaged);
    }
    void produce(int count) {
        for (int i = 0; i < count; ++i) REQUIRE(error(ask(witness, plain_record("t", std::to_string(stored++)))) == ErrorCode::ok);
    }
    bool in_sync(std::size_t replicas) { return leader("t") && view(*leader("t"), "t")->isr.size() == replicas; }
    std::string told() {
        const auto answer = ask(witness, ClusterHealthRequest{});
        for (const HealthProblem& each : body_of<ClusterHealthResponse>(answer).problems)
            if (each.kind == "records_damaged" && each.subject == "t/0") return each.message;
        return {};
    }
    TestAnswer fetch(std::uint64_t offset) { return ask(witness, fetch_request("t", offset)); }
    bool is_lost(std::uint64_t offset) {
        const auto answer = fetch(offset);
        return error(answer) == ErrorCode::damaged && std::get<ErrorResponse>(answer.response.body).next_offset == Offset{offset + 1};
    }
    bool are_equal() { return log(behind, "t") == log(leading, "t") && log(complete, "t") == log(leading, "t"); }

    std::size_t leading = 0, behind = 0, complete = 0, witness = 0;
    std::uint64_t stored = 0;
};

}  // namespace

TEST_CASE("damaged records that another replica may have are told of and waited for", "[broker_damage]") {
    DamagedLeader mesh;
    mesh.start(mesh.behind);
    REQUIRE(mesh.until([&] { return !mesh.told().empty(); }));
    CHECK(mesh.told().find("offsets 3 are damaged on node " + mesh.node(mesh.leading).name) == 0);
    CHECK(mesh.told().find("Start " + mesh.node(mesh.complete).name) != std::string::npos);
    CHECK(mesh.told().ends_with(kCommand));
    CHECK(mesh.view(mesh.behind, "t")->end == Offset{kDamaged});

    // A consumer waits a while for the one that is away. Then it is told, and is not sent on by itself.
    CHECK(MeshShell::error(mesh.fetch(kDamaged)) == ErrorCode::not_leader);
    mesh.pass(mesh_limits::kReplicaBackMs);
    const auto refused = mesh.fetch(kDamaged);
    CHECK(MeshShell::error(refused) == ErrorCode::damaged);
    CHECK(!std::get<ErrorResponse>(refused.response.body).next_offset);
    CHECK(std::get<ErrorResponse>(refused.response.body).status.message.ends_with(kCommand));
    CHECK(values_of(mesh.fetch(kDamaged + 1)) == std::vector<std::string>{"4", "5"});

    // It comes back with the records: nothing is lost.
    mesh.start(mesh.complete);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3) && mesh.told().empty(); }, 60'000));
    CHECK(mesh.node(mesh.leading).damaged.empty());
    CHECK(values_of(mesh.fetch(0)).size() == mesh.stored);
    CHECK(mesh.are_equal());
}

TEST_CASE("damaged records are given up when a user says so, and by every replica", "[broker_damage]") {
    DamagedLeader mesh;
    mesh.start(mesh.behind);
    REQUIRE(mesh.until([&] { return !mesh.told().empty(); }));
    const auto answer = mesh.ask(mesh.witness, RecoverTopicRequest{"t", std::nullopt, true, true});
    const auto& recovered = body_of<RecoverTopicResponse>(answer).partitions;
    REQUIRE(recovered.size() == 1);
    CHECK(recovered[0].node == mesh.node(mesh.leading).name);
    CHECK(recovered[0].lost_from == Offset{kDamaged});
    CHECK(recovered[0].lost_to == Offset{kDamaged + 1});
    REQUIRE(mesh.until([&] { return mesh.in_sync(2); }, 60'000));
    CHECK(mesh.until([&] { return mesh.told().empty(); }));
    CHECK(mesh.leader("t") == mesh.leading);
    CHECK(mesh.is_lost(kDamaged));
    CHECK(values_of(mesh.fetch(kDamaged + 1)) == std::vector<std::string>{"4", "5"});
    mesh.produce(1);

    // Who comes later with the records on its disk gives them up, too.
    mesh.start(mesh.complete);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }, 60'000));
    CHECK(mesh.are_equal());

    // So it is whoever leads, and after a power cut.
    for (std::size_t i = 0; i < 5; ++i) mesh.kill(i, false);
    for (std::size_t i = 0; i < 5; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }, 60'000));
    CHECK(mesh.until([&] { return mesh.is_lost(kDamaged); }));  // once it is known what is committed
    mesh.kill(*mesh.leader("t"));
    CHECK(mesh.until([&] { return mesh.is_lost(kDamaged); }));
    CHECK(values_of(mesh.fetch(kDamaged + 1)).size() == 3);
}

TEST_CASE("giving up damaged records gives up nothing that a dead leader has", "[broker_damage]") {
    DamagedLeader mesh;
    mesh.start(mesh.behind);
    REQUIRE(mesh.until([&] { return !mesh.told().empty(); }));
    mesh.kill(mesh.leading);
    mesh.pass(3'000);
    CHECK(MeshShell::error(mesh.ask(mesh.witness, RecoverTopicRequest{"t", std::nullopt, true, true})) == ErrorCode::not_leader);
    mesh.start(mesh.leading);
    REQUIRE(mesh.until([&] { return !mesh.told().empty(); }));
    CHECK(mesh.view(mesh.leading, "t")->end == Offset{mesh.stored});
}

TEST_CASE("a consumer alone finds damage, wherever in a batch it asks", "[broker_damage]") {
    DamagedLeader mesh;
    CHECK(MeshShell::error(mesh.fetch(kDamaged)) == ErrorCode::not_leader);
    REQUIRE(mesh.until([&] { return !mesh.told().empty(); }));
    CHECK(!body_of<RecoverTopicResponse>(mesh.ask(mesh.witness, RecoverTopicRequest{"t", PartitionIndex{0}, true})).partitions.empty());
    CHECK(mesh.until([&] { return mesh.is_lost(kDamaged); }));
}
