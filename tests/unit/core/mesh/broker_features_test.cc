#include "node/core/consensus/register_codec.h"
#include "node/core/consensus/register_proposer.h"
#include "node/core/log/checkpoint.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Three old nodes; the fourth has not started.
struct OldMesh : MeshShell {
    OldMesh() : MeshShell(4, 0) {
        for (std::size_t i = 0; i < 4; ++i) feature_level[i] = kFirstFeatureLevel;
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
    bool has_written_level_2(std::size_t i) {
        REQUIRE(until([&] { return leader("t") && error(ask(i, plain_record("t", "x"))) == ErrorCode::ok; }));
        pass(10);
        return std::ranges::any_of(node(i).stored, [](const auto& write) {
            return std::ranges::any_of(write, [](const JournalEntry& entry) {
                const bool is_new_checkpoint =
                    entry.type == EntryType::checkpoint && has_running_time(entry.payload.view());
                return entry.type == EntryType::running_time || is_new_checkpoint;
            });
        });
    }
};

}  // namespace

TEST_CASE("new formats are written only once every member understands them", "[broker_features]") {
    OldMesh mesh;
    mesh.upgrade(0);
    mesh.upgrade(1);
    CHECK_FALSE(mesh.has_written_level_2(0));

    mesh.kill(2);
    mesh.pass(5'000);
    CHECK_FALSE(mesh.has_written_level_2(0));  // the dead node may return

    mesh.feature_level.erase(2);
    mesh.start(2);
    mesh.pass(5'000);
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.has_written_level_2(i));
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
        CHECK_FALSE(mesh.has_written_level_2(0));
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
