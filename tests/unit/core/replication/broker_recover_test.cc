// Partitions that lost every replica which was in sync go on when that is accepted, and nowhere does an offset name two records.
#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// The two followers of "t" have full disks and fell behind; then the leader's disk is lost. There is room again.
struct LostLeader : MeshShell {
    explicit LostLeader(std::string_view durability = "fsync") : MeshShell(3) {
        REQUIRE(until([&] { return body_of<ClusterInfoResponse>(ask(0, ClusterInfoRequest{})).voters == 3; }));
        const CreateTopicRequest create{"t", 1, 3, {{"durability", durability}, {"min_insync", "1"}}};
        REQUIRE(until([&] { return error(ask(0, create)) == ErrorCode::ok; }));
        REQUIRE(until([&] { return in_sync(3); }));
        lost = *leader("t");
        for (std::size_t i = 0; i < 3; ++i)
            if (i != lost) set_full(i, true);
        const std::string value(kLargeRecordBytes, 'x');
        for (; stored < 30; ++stored) REQUIRE(error(ask(lost, plain_record("t", value))) == ErrorCode::ok);
        REQUIRE(in_sync(1));
        pass(mesh_limits::kHeartbeatMs);  // the others hear how far it is
        kill(lost);
        wipe(lost);
        for (std::size_t i = 0; i < 3; ++i) set_full(i, false);
        pass(3'000);
    }
    bool in_sync(std::size_t replicas) { return leader("t") && view(*leader("t"), "t")->isr.size() == replicas; }
    std::size_t other() const { return (lost + 1) % 3; }
    std::vector<HealthProblem> problems() { return body_of<ClusterHealthResponse>(ask(other(), ClusterHealthRequest{})).problems; }
    std::size_t lost = 0;
    std::uint64_t stored = 0;
};

bool has_problem(const std::vector<HealthProblem>& problems, std::string_view kind, std::string_view part) {
    return std::any_of(problems.begin(), problems.end(),
                       [&](const HealthProblem& each) { return each.kind == kind && each.message.find(part) != std::string::npos; });
}

}  // namespace

TEST_CASE("a partition without any in-sync replica waits until the loss is accepted", "[broker_recover]") {
    LostLeader mesh;
    const std::size_t asked = mesh.other();
    CHECK(!mesh.leader("t"));
    CHECK(has_problem(mesh.problems(), "partition_without_leader", "sedge topic recover t -p 0 --accept-loss"));
    CHECK(MeshShell::error(mesh.ask(asked, RecoverTopicRequest{"t"})) == ErrorCode::bad_request);

    const auto answer = mesh.ask(asked, RecoverTopicRequest{"t", std::nullopt, true});
    const auto& recovered = body_of<RecoverTopicResponse>(answer).partitions;
    REQUIRE(recovered.size() == 1);
    const Offset lost_from = recovered[0].lost_from;
    CHECK(lost_from > Offset{0});
    CHECK(lost_from < Offset{mesh.stored});
    CHECK(recovered[0].lost_to == Offset{mesh.stored});
    REQUIRE(mesh.until([&] { return mesh.in_sync(2); }));

    // No offset is used again, and a reader is told what is missing.
    CHECK(body_of<ProduceResponse>(mesh.ask(asked, plain_record("t", "next"))).offset == Offset{mesh.stored});
    CHECK(values_of(mesh.ask(asked, fetch_request("t", lost_from.value - 1))).size() == 1);
    const auto missing = mesh.ask(asked, fetch_request("t", lost_from.value));
    CHECK(MeshShell::error(missing) == ErrorCode::damaged);
    CHECK(std::get<ErrorResponse>(missing.response.body).next_offset == Offset{mesh.stored});
    CHECK(values_of(mesh.ask(asked, fetch_request("t", mesh.stored))) == std::vector<std::string>{"next"});
    CHECK(mesh.until([&] { return has_problem(mesh.problems(), "records_lost", "offsets " + std::to_string(lost_from.value)); }));

    // The next one that comes with an empty disk gets the same log, the gap included; and a restart keeps it.
    mesh.start(mesh.lost);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }, 60'000));
    CHECK(mesh.log(mesh.lost, "t") == mesh.log(asked, "t"));
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3) && mesh.view(asked, "t")->high_watermark > lost_from; }, 60'000));
    CHECK(MeshShell::error(mesh.ask(asked, fetch_request("t", lost_from.value))) == ErrorCode::damaged);
    CHECK_FALSE(body_of<ClusterHealthResponse>(mesh.ask(asked, ClusterHealthRequest{})).healthy);
    REQUIRE(MeshShell::error(mesh.ask(asked, AcknowledgeLossesRequest{{}, true})) == ErrorCode::ok);
    CHECK(mesh.until([&] { return body_of<ClusterHealthResponse>(mesh.ask(asked, ClusterHealthRequest{})).healthy; }));
}

TEST_CASE("a recovery that nobody can agree to is given up, and does not happen later", "[broker_recover]") {
    LostLeader mesh;
    const std::size_t asked = mesh.other(), third = 3 - mesh.lost - asked;
    mesh.kill(third);
    mesh.kill(asked);
    mesh.start(asked);  // it does not know yet that it is alone
    const auto id = mesh.send(asked, RecoverTopicRequest{"t", std::nullopt, true});
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return (answer = mesh.take(id)).has_value(); }, mesh_limits::kConfirmWithinMs + 1'000));
    CHECK(MeshShell::error(*answer) == ErrorCode::unconfirmed);
    mesh.start(third);
    mesh.pass(10'000);
    CHECK(!mesh.leader("t"));
}

TEST_CASE("nothing is recovered while a replica that is in sync is there", "[broker_recover]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 3, 3, {}})) == ErrorCode::ok);
    const auto before = mesh.view(0, "t")->epoch;
    CHECK(body_of<RecoverTopicResponse>(mesh.ask(1, RecoverTopicRequest{"t", std::nullopt, true})).partitions.empty());
    CHECK(mesh.view(0, "t")->epoch == before);
    CHECK(MeshShell::error(mesh.ask(1, RecoverTopicRequest{"t", PartitionIndex{3}, true})) == ErrorCode::unknown_partition);
    REQUIRE(MeshShell::error(mesh.ask(0, create_request("single"))) == ErrorCode::ok);
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(1, RecoverTopicRequest{"single", std::nullopt, true})) == ErrorCode::invalid_config; }));
}

TEST_CASE("with durability=os a partition goes on by itself once its in-sync logs are known to be replaced", "[broker_recover]") {
    LostLeader mesh("os");
    mesh.pass(10'000);
    CHECK(!mesh.leader("t"));  // the lost one may come back
    mesh.start(mesh.lost);     // with an empty disk
    CHECK(mesh.until([&] { return mesh.in_sync(3); }, 60'000));
    const auto health = mesh.ask(mesh.other(), ClusterHealthRequest{});
    CHECK(has_problem(body_of<ClusterHealthResponse>(health).problems, "log_end_lost", "may lack acknowledged records"));
    CHECK(body_of<ProduceResponse>(mesh.ask(mesh.other(), plain_record("t", "next"))).offset == Offset{mesh.stored});
}
