// Starts whose journal has lost an entry that others rest on.
#include "tests/unit/core/support/three_nodes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

void lose_entries(MeshShell::Node& node, EntryType type) {
    for (auto& write : node.stored) std::erase_if(write, [type](const JournalEntry& entry) { return entry.type == type; });
    node.has_lost_a_write = true;
}

std::vector<std::string> records(MeshShell& mesh) { return values_of(mesh.ask(0, fetch_request("t", 0))); }

}  // namespace

TEST_CASE("a replica whose log was never heard of begins an empty one and is filled again", "[broker_damaged_start]") {
    ThreeNodes mesh;
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "kept"))) == ErrorCode::ok);
    const std::size_t hurt = (*mesh.leader("t") + 1) % 3;
    mesh.kill(hurt);
    lose_entries(mesh.node(hurt), EntryType::log_made);
    mesh.start(hurt);
    CHECK(mesh.until([&] { return mesh.in_sync(3) && mesh.log(hurt, "t") == mesh.log(*mesh.leader("t"), "t"); }, 60'000));
}

TEST_CASE("a topic that is nowhere else does not go with the entry that made it", "[broker_damaged_start]") {
    MeshShell mesh(1);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "kept"))) == ErrorCode::ok);
    const PartitionId partition = mesh.view(0, "t")->id;
    mesh.kill(0);
    lose_entries(mesh.node(0), EntryType::topic_created);
    mesh.node(0).lost.emplace_back(partition, Offset{1});
    for (int start = 0; start < 2; ++start) {
        mesh.start(0);
        mesh.pass(1'000);
        CHECK(mesh.view(0, "t")->id == partition);
        CHECK(records(mesh) == std::vector<std::string>{"kept"});
        mesh.kill(0);
    }
}

TEST_CASE("a topic that was made anew does not go with the entry that deleted the one before", "[broker_damaged_start]") {
    MeshShell mesh(1);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "old"))) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "new"))) == ErrorCode::ok);
    mesh.kill(0);
    lose_entries(mesh.node(0), EntryType::topic_deleted);
    mesh.start(0);
    mesh.pass(1'000);
    CHECK(records(mesh) == std::vector<std::string>{"new"});
    CHECK(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
}
