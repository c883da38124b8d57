#include "node/core/consensus/register_codec.h"
#include "node/core/consensus/register_proposer.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Three old nodes; the fourth has not started.
struct OldMesh : MeshShell {
    OldMesh() : MeshShell(4, 0) {
        for (std::size_t i = 0; i < 4; ++i) feature_level[i] = kOldestFeatureLevel;
        for (std::size_t i = 0; i < 3; ++i) start(i);
        pass(5'000);
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    }
    void upgrade(std::size_t i) {
        kill(i);
        feature_level.erase(i);
        start(i);
        pass(4'000);
    }
    bool has_newest_level(std::size_t i) { return node(i).agreed_level == kNewestFeatureLevel; }
};

}  // namespace

TEST_CASE("the level rises only once every member understands it", "[broker_features]") {
    OldMesh mesh;
    mesh.upgrade(0);
    mesh.upgrade(1);
    CHECK_FALSE(mesh.has_newest_level(0));

    mesh.kill(2);
    mesh.pass(5'000);
    CHECK_FALSE(mesh.has_newest_level(0));  // the dead node may return

    mesh.feature_level.erase(2);
    mesh.start(2);
    mesh.pass(5'000);
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.has_newest_level(i));
}

TEST_CASE("an old node joins during an upgrade, and is told why it cannot afterwards", "[broker_features]") {
    OldMesh mesh;
    mesh.upgrade(0);
    mesh.upgrade(1);
    SECTION("during") {
        mesh.start(3);
        mesh.upgrade(2);
        mesh.pass(25'000);
        CHECK(mesh.runs(3));
        CHECK_FALSE(mesh.has_newest_level(0));
    }
    SECTION("afterwards, even if every node has restarted since") {
        mesh.upgrade(2);
        for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
        for (std::size_t i = 0; i < 4; ++i) mesh.start(i);
        REQUIRE(mesh.until([&] { return !mesh.runs(3); }, 40'000));
        CHECK_THAT(mesh.node(3).last_words, Catch::Contains("feature level " + std::to_string(kNewestFeatureLevel)) &&
                                                Catch::Contains("Upgrade sedged"));
    }
}

TEST_CASE("a member from before the oldest level is refused once, and takes part when it is upgraded",
          "[broker_features]") {
    MeshShell mesh(3, 0);
    mesh.feature_level[2] = kOldestFeatureLevel;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    mesh.pass(5'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    mesh.kill(2);
    mesh.feature_level[2] = kOldestFeatureLevel - 1;
    mesh.start(2);
    REQUIRE(mesh.until([&] { return !mesh.runs(2); }, 40'000));
    CHECK_THAT(mesh.node(2).last_words, Catch::Contains("older than release 0.4"));
    mesh.feature_level.clear();
    mesh.start(2);
    CHECK(mesh.until([&] { return mesh.node(2).agreed_level == kNewestFeatureLevel; }, 40'000));
}

TEST_CASE("a node does not join in with a running member from before the oldest level", "[broker_features]") {
    MeshShell mesh(2, 0);
    mesh.feature_level[0] = kOldestFeatureLevel - 1;
    mesh.start(0);
    mesh.start(1);
    mesh.pass(20'000);
    CHECK(std::ranges::count(mesh.node(1).remarks, "node_too_old", &Remark::event) == 1);
    CHECK(std::ranges::count(mesh.broker(1).health(mesh.now), "node_too_old", &HealthProblem::kind) == 1);
    CHECK(MeshShell::error(mesh.ask(1, create_request("t"))) != ErrorCode::ok);
}

TEST_CASE("the rise of the feature level is logged once, also if a slow disk makes its proposer try again",
          "[broker_features]") {
    MeshShell mesh(2);
    const auto accepts_level = [](const JournalWrite& write) {
        return std::ranges::any_of(write.entries, [](const JournalEntry& entry) {
            if (entry.type != EntryType::acceptor_record) return false;
            const auto record = decode_acceptor_record(entry.payload.view());
            return record && record->key == kFeatureLevelKey && !record->value.empty();
        });
    };
    MeshShell::Node& voter = mesh.node(0);
    REQUIRE(mesh.until([&] {
        voter.is_stalled = voter.queued.empty();  // so that each write is seen before it is durable
        return std::ranges::any_of(voter.queued, accepts_level);
    }));
    voter.is_stalled = true;
    mesh.pass(2 * RegisterProposer::Timing().answer_timeout_ms);
    voter.is_stalled = false;
    mesh.pass(5'000);
    CHECK(mesh.node(1).agreed_level == kNewestFeatureLevel);
    CHECK(std::ranges::count(voter.remarks, "feature_level", &Remark::event) == 1);
}
