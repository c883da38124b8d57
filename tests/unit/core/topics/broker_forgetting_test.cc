// The names of deleted topics are forgotten (consensus/forgetting.h).
#include "tests/unit/core/support/three_nodes.h"

namespace sedge::node {
namespace {

constexpr std::size_t kChurnAtOnce = 100;
// A round begins once this many registers are dead.
constexpr std::size_t kEnoughForRound = 300;

std::uint64_t stored_registers(MeshShell& mesh, std::size_t node) {
    const auto metrics = mesh.broker(node).metrics();
    return static_cast<std::uint64_t>(std::ranges::find(metrics, "sedge_registers", &Metric::name)->value);
}

void ask_for_all(MeshShell& mesh, std::size_t node, const std::vector<RequestBody>& requests) {
    std::vector<std::uint64_t> ids;
    ids.reserve(requests.size());
    for (const RequestBody& each : requests) ids.push_back(mesh.send(node, each));
    for (const std::uint64_t id : ids) {
        std::optional<TestAnswer> answer;
        REQUIRE(mesh.until([&] { return answer || (answer = mesh.take(id)); }));
        if (answer && MeshShell::error(*answer) != ErrorCode::ok) FAIL(body_of<ErrorResponse>(*answer).status.message);
    }
}

// Creates and deletes `count` topics, each with a name of its own.
void churn_topics(MeshShell& mesh, std::size_t node, std::size_t count, std::uint32_t replicas = 1) {
    for (std::size_t done = 0; done < count; done += kChurnAtOnce) {
        std::vector<std::string> names(kChurnAtOnce);
        std::vector<RequestBody> creations, deletions;
        for (std::size_t i = 0; i < names.size(); ++i) {
            names[i] = std::string(200, 'x') + std::to_string(mesh.now.monotonic_ms) + "." + std::to_string(i);
            creations.emplace_back(CreateTopicRequest{names[i], 1, replicas, {}});
            deletions.emplace_back(DeleteTopicRequest{names[i]});
        }
        ask_for_all(mesh, node, creations);
        ask_for_all(mesh, node, deletions);
        mesh.pass(50);
    }
}

bool has_forgotten(MeshShell& mesh, std::size_t node) {
    return mesh.until([&] { return mesh.now.monotonic_ms % 100 == 0 && stored_registers(mesh, node) < 256; });
}

}  // namespace

TEST_CASE("one node creates and deletes more topics than its checkpoint could hold", "[broker_forgetting]") {
    MeshShell mesh(1);
    REQUIRE(MeshShell::error(mesh.ask(0, create_request("stays"))) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("stays", "a"))) == ErrorCode::ok);
    churn_topics(mesh, 0, 7'000);  // a quarter of a segment holds fewer than 6,500 of these
    REQUIRE(has_forgotten(mesh, 0));
    mesh.kill(0);
    mesh.start(0);
    CHECK(stored_registers(mesh, 0) < 256);
    mesh.pass(6'000);
    CHECK(mesh.broker(0).partitions().size() == 1);
    CHECK(values_of(mesh.ask(0, fetch_request("stays", 0))) == std::vector<std::string>{"a"});
}

TEST_CASE("a node that was away while a name was forgotten drops that topic and keeps the others",
          "[broker_forgetting]") {
    ThreeNodes mesh;
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"gone", 2, 3, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "a"))) == ErrorCode::ok);
    mesh.pass(100);
    const MeshShell::Disk backup = mesh.copy_disk(2);
    const int absence = GENERATE(0, 1, 2);
    if (absence == 0) mesh.kill(2);
    if (absence == 1) mesh.cut = {{0, 2}, {2, 0}, {1, 2}, {2, 1}};
    mesh.pass(3'000);
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"gone"})) == ErrorCode::ok);
    churn_topics(mesh, 0, kEnoughForRound, 2);
    REQUIRE(has_forgotten(mesh, 0));
    REQUIRE(has_forgotten(mesh, 1));

    if (absence == 2) {
        mesh.kill(2);
        mesh.put_back(2, backup);
    }
    mesh.cut.clear();
    if (!mesh.runs(2)) mesh.start(2);
    REQUIRE(mesh.view(2, "gone"));
    REQUIRE(mesh.until([&] {
        if (mesh.view(0, "gone") || mesh.view(1, "gone")) FAIL("the deleted topic is back");
        return !mesh.view(2, "gone") && mesh.in_sync(3);
    }));
    CHECK(mesh.log(2, "t").size() == 1);
    CHECK(MeshShell::error(mesh.ask(2, CreateTopicRequest{"gone", 1, 3, {}})) == ErrorCode::ok);
}

TEST_CASE("a creation that a whole round overtakes starts over", "[broker_forgetting]") {
    ThreeNodes mesh;
    mesh.pass(4'000);
    const std::uint64_t request = mesh.send(2, create_request("late"));
    mesh.pass(3);  // it has its promises, and its accept requests are lost
    mesh.cut = {{2, 0}, {2, 1}};
    churn_topics(mesh, 0, kEnoughForRound);
    REQUIRE(has_forgotten(mesh, 0));
    REQUIRE(!mesh.view(0, "late"));
    mesh.cut.clear();
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return answer || (answer = mesh.take(request)); }));
    CHECK((answer && MeshShell::error(*answer) == ErrorCode::ok));
}

TEST_CASE("an only voter on a backup from before a round keeps the living topics", "[broker_forgetting]") {
    MeshShell mesh(2);
    mesh.pass(4'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 2, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"gone", 1, 2, {}})) == ErrorCode::ok);
    const MeshShell::Disk backup = mesh.copy_disk(0);
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"gone"})) == ErrorCode::ok);
    churn_topics(mesh, 0, kEnoughForRound);
    REQUIRE(has_forgotten(mesh, 1));
    mesh.kill(0);
    mesh.kill(1);
    mesh.put_back(0, backup);

    const bool is_peer_late = GENERATE(false, true);
    mesh.start(0);
    if (is_peer_late) mesh.pass(3'000);
    mesh.start(1);
    mesh.pass(10'000);
    CHECK(mesh.view(0, "t"));
    CHECK(mesh.view(1, "t"));
    if (!is_peer_late) CHECK(!mesh.view(0, "gone"));
}

}  // namespace sedge::node
