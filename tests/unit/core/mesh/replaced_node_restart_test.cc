// After a restart, a node may remember a replaced node as living, beside its successor of the same name.
#include <catch2/catch.hpp>

#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {
namespace {

constexpr std::size_t kWitness = 0;
constexpr std::size_t kReplaced = 1;
constexpr std::size_t kThird = 2;

struct WatchedMesh : MeshShell {
    WatchedMesh() : MeshShell(3) {
        on_wire = [this](const Buffer& header) {
            const auto envelope = decode_peer_envelope(header);
            if (envelope->kind == PeerKind::join_answer && envelope->to.value == node(kReplaced).id) ++join_responses;
            return header;
        };
    }
    int join_responses = 0;  // to the replaced node
};

std::size_t isr_size(MeshShell& mesh) {
    const auto leader = mesh.leader("t");
    return leader ? mesh.view(*leader, "t")->isr.size() : 0;
}

}  // namespace

// Meanwhile a leader that waits for the successor's log could go on without it.
TEST_CASE("a restarted member does not wait until its remembered predecessor is found dead") {
    WatchedMesh mesh;
    mesh.pass(5'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    // Of two living members, the name stands for the one with more incarnations.
    for (int restart = 0; restart < 5; ++restart) {
        mesh.kill(kReplaced);
        mesh.start(kReplaced);
        mesh.pass(2'000);
    }
    mesh.kill(kWitness);
    mesh.kill(kReplaced);
    mesh.wipe(kReplaced);
    mesh.start(kReplaced);
    mesh.pass(5'000);
    mesh.start(kWitness);  // stores both nodes of that name as living
    mesh.pass(30'000);
    REQUIRE(isr_size(mesh) == 3);

    for (const std::size_t each : {kWitness, kReplaced, kThird}) mesh.kill(each, false);
    mesh.join_responses = 0;
    mesh.start(kWitness);
    mesh.start(kReplaced);
    CHECK(mesh.until([&] { return mesh.join_responses > 0; }, 200));
    CHECK(mesh.until([&] { return isr_size(mesh) == 2; }));
}

}  // namespace sedge::node
