// Settings that reach beyond one log's writes: min_insync of the groups' topic, and max_compaction_lag.
#include "node/core/log/catalogue.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

// Repeats the request while its error passes by itself.
TestAnswer settled_answer(MeshShell& mesh, std::size_t at, const RequestBody& request) {
    TestAnswer answer;
    REQUIRE(mesh.until([&] {
        const ErrorCode code = MeshShell::error(answer = mesh.ask(at, request));
        return code != ErrorCode::not_leader && code != ErrorCode::busy && code != ErrorCode::unconfirmed;
    }));
    return answer;
}

CommitOffsetsRequest commit_of_offset(std::uint64_t offset) { return {"g", {}, 0, {{"t", {}, Offset{offset}}}}; }

}  // namespace

TEST_CASE("the groups' topic takes min_insync before the first group, and no other setting",
          "[broker_topic_settings]") {
    SecuredMesh mesh(3);
    const auto alter = [&mesh](std::vector<std::pair<std::string_view, std::string_view>> config) {
        return MeshShell::error(settled_answer(mesh, 1, AlterTopicRequest{kGroupsTopic, std::move(config)}));
    };
    CHECK(alter({{"min.insync.replicas", "2"}}) == ErrorCode::ok);
    CHECK(alter({{"min_insync", "4"}}) == ErrorCode::invalid_config);
    CHECK(alter({{"min_insync", "1"}, {"retention", "1s"}}) == ErrorCode::invalid_topic_name);
    CHECK(alter({{"partitions", "2"}}) == ErrorCode::invalid_topic_name);
    const TopicDescription& topic = mesh.broker(1).catalogue().find(kGroupsTopic)->description;
    CHECK((topic.replicas == 3 && topic.config.min_insync == 2 && !topic.config.retention_ms));
}

TEST_CASE("groups and transactions wait for min_insync replicas of their topic", "[broker_topic_settings]") {
    SecuredMesh mesh(3);
    mesh.administer(CreateTopicRequest{"t", 1, 3, {}});
    REQUIRE(MeshShell::error(settled_answer(mesh, 0, commit_of_offset(1))) == ErrorCode::ok);
    const auto producer = body_of<TransactionResponse>(settled_answer(mesh, 0, InitTransactionsRequest{"id", 1}));
    const EndTransactionRequest commit{"id", producer.producer_id, producer.epoch, true, {{"t", {}}}};
    const std::size_t at = mesh.leader(kGroupsTopic).value();
    REQUIRE(mesh.until([&] { return mesh.view(at, kGroupsTopic)->isr.size() == 3; }));
    mesh.administer(AlterTopicRequest{kGroupsTopic, {{"min_insync", "3"}}}, at);

    // This commit is appended while the dead node still counts as in sync.
    const std::size_t dead = (at + 1) % 3;
    mesh.kill(dead, false);
    CHECK(MeshShell::error(mesh.await(mesh.send(at, commit_of_offset(2)), 60'000)) == ErrorCode::unconfirmed);
    REQUIRE(mesh.until([&] { return mesh.view(at, kGroupsTopic)->isr.size() == 2; }));
    for (const RequestBody& request :
         std::vector<RequestBody>{commit_of_offset(3), commit, InitTransactionsRequest{"other", 2}}) {
        CAPTURE(api_name(request));
        const Status status = body_of<ErrorResponse>(mesh.await(mesh.send(at, request), 60'000)).status;
        CHECK(status.code == ErrorCode::not_enough_replicas);
        CHECK_THAT(status.message, Catch::Contains("'__groups': 2 of 3 replicas are in sync, and min_insync is 3"));
    }
    const auto health = body_of<ClusterHealthResponse>(mesh.ask(at, ClusterHealthRequest{}));
    const auto problem = std::ranges::find(health.problems, "too_few_in_sync", &HealthProblem::kind);
    REQUIRE(problem != health.problems.end());
    CHECK_THAT(problem->message, Catch::Contains("groups and transactions"));

    SECTION("until the node is back") { mesh.start(dead); }
    SECTION("or min_insync is lowered") { mesh.administer(AlterTopicRequest{kGroupsTopic, {{"min_insync", "2"}}}, at); }
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(at, commit_of_offset(3))) == ErrorCode::ok; }));
    CHECK(MeshShell::error(settled_answer(mesh, at, commit)) == ErrorCode::ok);
}

}  // namespace sedge::node
