// A quiet partition must not assume more of a follower than the follower has reported.
#include "node/core/base/mesh_limits.h"
#include "node/core/log/replica_messages.h"
#include "tests/unit/core/support/mesh_shell.h"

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

TEST_CASE("a follower that is slow to set records aside needs no heartbeat to go on", "[replica_heartbeats]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    mesh.pass(5'000);
    const std::size_t leading = mesh.leader("t").value();
    const std::size_t successor = (leading + 1) % 3, ahead = (leading + 2) % 3;
    REQUIRE(MeshShell::error(mesh.ask(leading, plain_record("t", "kept"))) == ErrorCode::ok);
    mesh.cut.insert({leading, successor});
    mesh.send(leading, plain_record("t", "cut off"));
    REQUIRE(mesh.until([&] { return mesh.log(ahead, "t").size() == 2; }));
    mesh.kill(leading);

    // Between two steps a disk is idle, so the stall begins once the follower has asked.
    REQUIRE(mesh.until([&] { return mesh.leader("t") == successor && mesh.node(ahead).queued.empty(); }));
    const auto has_new_epoch = [&] { return mesh.view(ahead, "t").value().epoch == mesh.view(successor, "t")->epoch; };
    REQUIRE(mesh.until(has_new_epoch));
    REQUIRE(mesh.node(ahead).kept_aside.empty());
    mesh.node(ahead).is_stalled = true;
    const std::uint64_t next = mesh.send(successor, plain_record("t", "next"));
    mesh.pass(2 * mesh_limits::kAskAgainMs / 3);
    REQUIRE(mesh.node(ahead).reads.size() == 1);
    mesh.node(ahead).is_stalled = false;
    mesh.pass(20);
    CHECK(MeshShell::error(mesh.take(next).value()) == ErrorCode::ok);
}

TEST_CASE("the lag of a quiet follower counts from the next record", "[replica_heartbeats]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    mesh.pass(5'000);
    const std::size_t leading = mesh.leader("t").value();
    constexpr std::uint64_t kMarginMs = 20;
    REQUIRE(mesh.until([&] { return (mesh.now.monotonic_ms + kMarginMs) % mesh_limits::kHeartbeatMs == 0; }));
    mesh.node((leading + 1) % 3).is_stalled = true;
    mesh.send(leading, plain_record("t", "just before a heartbeat"));

    // The record is committed once the stalled follower has left the ISR.
    const auto is_committed = [&] { return mesh.view(leading, "t").value().high_watermark == Offset{1}; };
    CHECK_FALSE(mesh.until(is_committed, mesh.replica_lag_ms - kMarginMs));
    CHECK(mesh.until(is_committed));
}

TEST_CASE("a follower that cannot store the log start offset does not go quiet", "[replica_heartbeats]") {
    MeshShell mesh(3, 0);
    mesh.replica_lag_ms = 60'000;
    mesh.admin_reserve_bytes = 0;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"filler", 3, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {{"retention", "1h"}}})) == ErrorCode::ok);
    mesh.pass(5'000);
    const std::size_t leading = mesh.leader("t").value();
    REQUIRE(MeshShell::error(mesh.ask(leading, plain_record("t", "expires"))) == ErrorCode::ok);
    mesh.pass(1'000);

    // The follower's segment fills up to its last page, and the next segment is not ready.
    const std::size_t following = (leading + 1) % 3;
    const auto fillers = body_of<TopicResponse>(mesh.ask(0, DescribeTopicRequest{"filler"})).topic.partitions;
    std::uint32_t filler = 0;
    while (fillers.at(filler).leader != mesh.node(following).name) ++filler;
    mesh.broker(following).on_room(mesh.now, {false, false});
    for (std::size_t bytes = kLargeRecordBytes; bytes > 0;) {
        const std::string value(bytes, 'x');
        if (MeshShell::error(mesh.ask(following, plain_record("filler", value, filler))) != ErrorCode::ok) bytes /= 2;
    }

    mesh.now.wall_ms += 2 * 3'600'000;
    REQUIRE(mesh.until([&] { return mesh.view(leading, "t").value().start == Offset{1}; }));
    mesh.pass(3'000);
    REQUIRE(mesh.view(following, "t").value().start == Offset{});
    mesh.broker(following).on_room(mesh.now, {true, false});
    CHECK(mesh.until([&] { return mesh.view(following, "t").value().start == Offset{1}; }, 3'000));
}

}  // namespace sedge::node
