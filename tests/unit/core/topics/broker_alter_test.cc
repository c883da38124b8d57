// More partitions, and more or fewer replicas.
#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {
namespace {

class AlteredMesh : public MeshShell {
  public:
    using MeshShell::MeshShell;
    using Settings = std::vector<std::pair<std::string_view, std::string_view>>;

    void create(const CreateTopicRequest& request) {
        pass(5'000);
        REQUIRE(error(ask(0, request)) == ErrorCode::ok);
    }
    // The message of the refusal; empty if there is none.
    std::string alter(Settings settings) {
        const auto answer = ask(0, AlterTopicRequest{"t", std::move(settings)});
        const auto* failure = std::get_if<ErrorResponse>(&answer.response.body);
        return failure == nullptr ? "" : failure->status.message;
    }
    TopicInfo topic() { return body_of<TopicResponse>(ask(0, DescribeTopicRequest{"t"})).topic; }
};

}  // namespace

TEST_CASE("a shape that cannot be is refused, and the settings beside it are too", "[broker_alter]") {
    AlteredMesh mesh(3);
    mesh.create({"t", 4, 2, {{"min_insync", "2"}}});
    const TopicInfo before = mesh.topic();
    const auto refusal = [&](std::string_view key, std::string_view value) {
        return mesh.alter({{"retention", "1h"}, {key, value}});
    };
    CHECK_THAT(refusal("partitions", "3"), Catch::Contains("can only grow"));
    CHECK_THAT(refusal("partitions", "many"), Catch::Contains("wanted 1 to"));
    CHECK_THAT(refusal("partitions", "4294967300"), Catch::Contains("wanted 1 to"));
    CHECK_THAT(refusal("partitions", "9000"), Catch::Contains("the nodes take at most"));
    CHECK_THAT(refusal("replicas", "0"), Catch::Contains("wanted 1 to"));
    CHECK_THAT(refusal("replicas", "4"), Catch::Contains("has 3 nodes"));
    CHECK_THAT(refusal("replicas", "1"), Catch::Contains("min_insync=2"));
    const TopicInfo after = mesh.topic();
    CHECK(after.config == before.config);
    CHECK(after.partitions.size() == 4);
    CHECK(after.partitions[0].replicas == before.partitions[0].replicas);
}

TEST_CASE("added partitions go to the nodes that joined later, and are led at once", "[broker_alter]") {
    AlteredMesh mesh(3, 1);
    mesh.create({"t", 2, 1, {}});
    mesh.start(1);
    mesh.start(2);
    mesh.pass(5'000);
    for (int attempt = 0; attempt < 2; ++attempt) REQUIRE(mesh.alter({{"partitions", "6"}}).empty());
    std::map<std::string, int> led;
    for (const PartitionInfo& each : mesh.topic().partitions) ++led[each.leader.value_or("nobody")];
    CHECK(led == std::map<std::string, int>{{"a", 2}, {"b", 2}, {"c", 2}});
}

}  // namespace sedge::node
