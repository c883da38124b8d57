// A starting node asks every peer, and does not wait for all responses.
#include <catch2/catch.hpp>

#include "node/core/membership/gossip_message.h"
#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {
namespace {

constexpr std::size_t kStarter = 4;

struct JoiningMesh : MeshShell {
    JoiningMesh() : MeshShell(kStarter + 1) {
        on_wire = [this](const Buffer& header) {
            const PeerEnvelope envelope = decode_peer_envelope(header).value();
            if (envelope.kind == PeerKind::join_answer && envelope.to.value == node(kStarter).id)
                responses.push_back(header);
            if (envelope.kind == PeerKind::gossip && envelope.from.value == node(kStarter).id)
                member_lists += std::holds_alternative<FullState>(decode_gossip(envelope.payload).value().body) ? 1 : 0;
            return header;
        };
    }
    std::vector<Buffer> responses;  // to the starter
    int member_lists = 0;           // from the starter
};

}  // namespace

TEST_CASE("late join responses of known peers cost no lists of members") {
    JoiningMesh mesh;
    mesh.pass(5'000);
    mesh.kill(kStarter);
    mesh.responses.clear();
    mesh.start(kStarter);
    mesh.pass(5'000);
    REQUIRE(mesh.responses.size() >= kStarter);

    mesh.member_lists = 0;
    for (const Buffer& response : std::exchange(mesh.responses, {})) {
        TestMessage message({response});
        mesh.broker(kStarter).on_peer_message(mesh.now, message);
    }
    mesh.pass(10);
    CHECK(mesh.member_lists == 0);
}

}  // namespace sedge::node
