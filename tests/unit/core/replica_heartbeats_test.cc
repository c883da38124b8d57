// A quiet partition must not assume more of a follower than the follower has reported.
#include "node/core/log/replica_messages.h"
#include "tests/unit/core/mesh_shell.h"

namespace sedge::node {

TEST_CASE("a follower that has received a record but not synced it does not go quiet", "[replica_heartbeats]") {
    MeshShell mesh(3, 0);
    mesh.replica_lag_ms = 60'000;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "3"}}})) == ErrorCode::ok);
    mesh.pass(5'000);
    const std::size_t leading = mesh.leader("t").value();
    const std::size_t following = (leading + 1) % 3;
    MeshShell::Node& follower = mesh.node(following);
    follower.is_stalled = true;
    mesh.send(leading, plain_record("t", "unsynced"));
    REQUIRE(mesh.until([&] { return mesh.view(following, "t").value().end == Offset{1}; }));

    // The follower repeats its request to follow, as it does after a silence. It names the end that it has received.
    const Broker::PartitionView view = mesh.view(following, "t").value();
    Follow follow{view.id, view.epoch, LogId{view.log}, view.end, {}};
    follow.lineage.on_append(view.epoch, Offset{});
    Buffer payload;
    encode_follows({follow}, payload);
    const std::string mesh_id(32, 'e');
    Buffer frame;
    encode_peer_envelope({kPeerVersion, mesh_id, NodeId{follower.id}, follower.id * 1000 + follower.lives,
                          NodeId{mesh.node(leading).id}, PeerKind::follow, payload},
                         frame);
    TestMessage message({frame});
    mesh.broker(leading).on_peer_message(mesh.now, message);

    mesh.pass(3'000);
    CHECK(mesh.view(leading, "t").value().high_watermark == Offset{});
    follower.is_stalled = false;
    CHECK(mesh.until([&] { return mesh.view(leading, "t").value().high_watermark == Offset{1}; }));
}

}  // namespace sedge::node
