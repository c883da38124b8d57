// Damaged replicas are found by readers and by the scrub, and repaired without discarding a last good copy.
#include "node/core/log/replica_log.h"
#include "node/core/replication/repair/scrubber.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kRepairRecords = 8;

// Three nodes. Two of them keep "t", with one record in each batch and none in memory.
struct TwoCopies : MeshShell {
    explicit TwoCopies(std::uint64_t scrub_rate = 0, const std::string& padding = {}) : MeshShell(3, 0) {
        recent_bytes = 0;
        scrub_bytes_per_second = scrub_rate;
        for (std::size_t i = 0; i < 3; ++i) start(i);
        REQUIRE(until([&] { return body_of<ClusterInfoResponse>(ask(0, ClusterInfoRequest{})).voters == 3; }));
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 2, {{"min_insync", "2"}}})) == ErrorCode::ok);
        REQUIRE(until([&] { return in_sync() == 2; }));
        leading = leader("t").value();
        for (std::size_t i = 0; i < 3; ++i)
            if (i != leading) (view_of(i).is_kept ? following : witness) = i;
        for (std::uint64_t i = 0; i < kRepairRecords; ++i)
            REQUIRE(error(ask(witness, plain_record("t", std::to_string(i) + padding))) == ErrorCode::ok);
        pass(2'000);
    }
    Broker::PartitionView view_of(std::size_t i) { return view(i, "t").value(); }
    std::size_t in_sync() { return leader("t") ? view_of(leader("t").value()).isr.size() : 0; }
    void damage(std::size_t i, std::uint64_t offset) { node(i).damaged.emplace(view_of(i).id, offset); }
    void read_at(std::size_t i, std::uint64_t offset) {
        FetchRequest request = fetch_request("t", offset);
        request.any_replica = true;
        CHECK(error(ask(i, request)) == ErrorCode::not_leader);
    }
    bool is_repaired() { return node(leading).damaged.empty() && node(following).damaged.empty(); }
    bool reads_everything() {
        const auto answer = ask(witness, fetch_request("t", 0));
        return error(answer) == ErrorCode::ok && values_of(answer).size() == kRepairRecords;
    }
    bool is_healthy() { return body_of<ClusterHealthResponse>(ask(witness, ClusterHealthRequest{})).healthy; }
    std::string problem(std::string_view kind) {
        const auto answer = ask(witness, ClusterHealthRequest{});
        for (const HealthProblem& each : body_of<ClusterHealthResponse>(answer).problems)
            if (each.kind == kind) return each.message;
        return {};
    }
    double metric(std::size_t i, std::string_view name) {
        for (const Metric& each : broker(i).metrics())
            if (each.name == name) return each.value;
        return -1;
    }

    std::size_t leading = 0, following = 0, witness = 0;
};

}  // namespace

TEST_CASE("a follower repairs the damage that a reader meets, and keeps its log", "[broker_repair]") {
    TwoCopies mesh;
    const std::uint64_t log = mesh.view_of(mesh.following).log;
    mesh.damage(mesh.following, 3);
    mesh.damage(mesh.following, 6);  // nobody reads this one
    mesh.read_at(mesh.following, 3);
    REQUIRE(mesh.until([&] { return mesh.is_repaired(); }));
    CHECK(mesh.view_of(mesh.following).log == log);
    CHECK(mesh.until([&] { return mesh.is_healthy(); }));
    CHECK(mesh.metric(mesh.following, "sedge_repaired_records_total") == 2);
}

TEST_CASE("more damaged ranges than a log lists are all repaired without a scrub", "[broker_repair]") {
    constexpr std::uint64_t kRanges = ReplicaLog::kMaxDamage + 20;
    TwoCopies mesh;
    for (std::uint64_t i = kRepairRecords; i < 2 * kRanges; ++i) {
        REQUIRE(MeshShell::error(mesh.ask(mesh.witness, plain_record("t", "more"))) == ErrorCode::ok);
    }
    mesh.pass(2'000);
    // While the other copy is away, the list fills up.
    for (std::uint64_t i = 0; i < kRanges; ++i) mesh.damage(mesh.following, 2 * i);
    mesh.read_at(mesh.following, 0);
    mesh.kill(mesh.leading);
    mesh.pass(20'000);
    REQUIRE(mesh.node(mesh.following).damaged.size() == kRanges);
    mesh.start(mesh.leading);
    CHECK(mesh.until([&] { return mesh.is_repaired(); }, 120'000));
}

TEST_CASE("a leader and its follower that are damaged in different places repair each other", "[broker_repair]") {
    TwoCopies mesh(1u << 20);
    mesh.damage(mesh.leading, 2);
    mesh.damage(mesh.following, 5);
    REQUIRE(mesh.until([&] { return mesh.is_repaired(); }));
    CHECK(mesh.until([&] { return mesh.reads_everything(); }));
    CHECK(mesh.in_sync() == 2);
}

TEST_CASE("a follower whose leader dies during the repair keeps all that it has", "[broker_repair]") {
    TwoCopies mesh;
    mesh.damage(mesh.following, 3);
    mesh.read_at(mesh.following, 3);
    mesh.kill(mesh.leading);
    REQUIRE(mesh.until([&] { return mesh.leader("t") == mesh.following; }));
    CHECK(mesh.node(mesh.following).damaged.size() == 1);
    CHECK(values_of(mesh.ask(mesh.witness, fetch_request("t", 4))).size() == kRepairRecords - 4);
    CHECK(mesh.until([&] { return !mesh.problem("records_damaged").empty(); }));

    mesh.start(mesh.leading);
    REQUIRE(mesh.until([&] { return mesh.is_repaired(); }));
    CHECK(mesh.until([&] { return mesh.reads_everything() && mesh.is_healthy(); }));
}

TEST_CASE("a follower with a bad sector is refilled only after the leader has verified its own log",
          "[broker_repair]") {
    TwoCopies mesh;
    const std::uint64_t log = mesh.view_of(mesh.following).log;
    mesh.node(mesh.following).can_repair = false;
    mesh.damage(mesh.following, 2);
    mesh.damage(mesh.leading, 6);  // the follower has the last good copy, and nobody knows yet
    mesh.read_at(mesh.following, 2);
    REQUIRE(mesh.until([&] { return mesh.view_of(mesh.following).log != log; }));
    CHECK(mesh.node(mesh.leading).damaged.empty());
    REQUIRE(mesh.until([&] { return mesh.is_repaired() && mesh.is_healthy(); }));
    CHECK(mesh.reads_everything());
    CHECK(mesh.log(mesh.following, "t") == mesh.log(mesh.leading, "t"));
}

TEST_CASE("a follower that cannot be repaired or refilled leaves the ISR and is reported", "[broker_repair]") {
    TwoCopies mesh;
    const std::uint64_t log = mesh.view_of(mesh.following).log;
    mesh.node(mesh.following).can_repair = mesh.node(mesh.leading).can_repair = false;
    mesh.damage(mesh.following, 2);
    mesh.damage(mesh.leading, 6);
    mesh.read_at(mesh.following, 2);
    REQUIRE(mesh.until([&] { return mesh.in_sync() == 1; }));
    mesh.pass(10'000);
    CHECK(mesh.view_of(mesh.following).log == log);
    CHECK(mesh.problem("replica_damaged").starts_with("on node " + mesh.node(mesh.following).name + ": "));
    CHECK(mesh.metric(mesh.witness, "sedge_under_replicated_partitions") == 1);
}

TEST_CASE("only the batch that is damaged on every replica is given up", "[broker_repair]") {
    TwoCopies mesh(1u << 20);
    mesh.damage(mesh.leading, 3);
    mesh.damage(mesh.leading, 4);
    mesh.damage(mesh.following, 3);
    REQUIRE(mesh.until([&] { return mesh.problem("records_damaged").starts_with("offsets 3 are damaged"); }));
    REQUIRE(mesh.until([&] { return mesh.problem("replica_damaged").find("no living replica") != std::string::npos; }));
    const auto answer = mesh.ask(mesh.witness, RecoverTopicRequest{"t", std::nullopt, true, true});
    REQUIRE(body_of<RecoverTopicResponse>(answer).partitions.size() == 1);
    REQUIRE(mesh.until([&] { return mesh.in_sync() == 2 && mesh.is_healthy(); }, 60'000));
    CHECK(values_of(mesh.ask(mesh.witness, fetch_request("t", 4))).size() == kRepairRecords - 4);
}

TEST_CASE("the scrub keeps to its rate and pauses between passes", "[broker_repair]") {
    constexpr std::uint64_t kRate = 100'000;
    constexpr std::size_t kRecordBytes = 50'000;
    TwoCopies mesh(kRate, std::string(kRecordBytes, 'x'));
    const auto read_bytes = [&] { return mesh.metric(mesh.following, "sedge_scrub_bytes_total"); };
    REQUIRE(mesh.until([&] { return read_bytes() > 0; }));
    mesh.pass(1'500);
    CHECK(read_bytes() <= 2.5 * kRate);
    REQUIRE(mesh.until([&] { return mesh.metric(mesh.following, "sedge_scrub_passes_total") == 1; }));
    const double whole_pass = read_bytes();
    CHECK(whole_pass >= kRepairRecords * kRecordBytes);
    mesh.pass(BrokerOptions().scrub_min_pause_ms + 1'000);  // a pass of seconds earns a longer pause than the minimum
    CHECK(read_bytes() == whole_pass);
}

TEST_CASE("a scrub rate of 0 reads nothing", "[broker_repair]") {
    TwoCopies mesh;
    const std::size_t reads = mesh.node(mesh.following).reads_done;
    mesh.pass(2 * scrub_limits::kFirstPassAfterMs);
    CHECK(mesh.node(mesh.following).reads_done == reads);
}

TEST_CASE("the journal's reports go away once the damage is repaired or its topic is deleted", "[broker_repair]") {
    TwoCopies mesh;
    const std::string subject = to_string(mesh.view_of(mesh.following).id.topic) + "/0";
    const std::vector<HealthProblem> reports{{"quarantine", subject, "damaged"},
                                             {"damaged_segment", "1.seg", "damaged"}};
    mesh.damage(mesh.following, 3);
    SECTION("repaired") {
        mesh.broker(mesh.following).on_storage_problems(reports);
        CHECK(mesh.broker(mesh.following).health(mesh.now).size() == 2);
        CHECK(mesh.until([&] { return mesh.broker(mesh.following).health(mesh.now).empty(); }));
        CHECK(mesh.is_repaired());
    }
    SECTION("deleted") {
        mesh.damage(mesh.leading, 3);
        mesh.broker(mesh.following).on_storage_problems({reports.front()});
        CHECK(mesh.broker(mesh.following).health(mesh.now).at(0).message.ends_with("(topic 't')"));
        mesh.pass(3'000);
        CHECK(mesh.problem("quarantine").empty());
        CHECK(!mesh.problem("replica_damaged").empty());
        REQUIRE(MeshShell::error(mesh.ask(mesh.witness, DeleteTopicRequest{"t"})) == ErrorCode::ok);
        CHECK(mesh.until([&] { return mesh.is_healthy(); }, 1'000));
    }
}
