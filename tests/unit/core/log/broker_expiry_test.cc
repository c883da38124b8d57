// Retention of logs that have replicas: their beginning moves while followers are slow, away, or start again.
#include "node/core/base/mesh_limits.h"
#include "node/core/peer/peer_envelope.h"
#include "node/core/log/replica_messages.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kTwoHoursMs = 2 * 3600 * 1000;
constexpr std::uint64_t kRetentionChecksMs = 12'000;

bool in_sync(MeshShell& mesh, std::size_t replicas) {
    const auto leader = mesh.leader("t");
    return leader && mesh.view(*leader, "t")->isr.size() == replicas;
}

void make_topic(MeshShell& mesh, std::uint32_t partitions = 1) {
    mesh.pass(8'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", partitions, 3, {{"min_insync", "2"}, {"retention", "1h"}}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, 3); }));
}

void store(MeshShell& mesh, int records) {
    for (int i = 0; i < records; ++i) REQUIRE(MeshShell::error(mesh.ask(*mesh.leader("t"), plain_record("t", "x"))) == ErrorCode::ok);
}

void let_expire(MeshShell& mesh) {
    mesh.now.wall_ms += kTwoHoursMs;
    mesh.pass(kRetentionChecksMs);
    REQUIRE(mesh.view(*mesh.leader("t"), "t")->start > Offset{0});
}

void cut_power_of_all(MeshShell& mesh) {
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return in_sync(mesh, 3); }, 60'000));
}

}  // namespace

// The journal hears only now and then how far a log is committed, and retention may have gone further.
TEST_CASE("a node starts again and again after all of a log has expired", "[broker_expiry]") {
    MeshShell mesh(3);
    make_topic(mesh);
    store(mesh, 5);
    let_expire(mesh);
    cut_power_of_all(mesh);
    store(mesh, 3);
    cut_power_of_all(mesh);
    cut_power_of_all(mesh);
    CHECK(mesh.view(*mesh.leader("t"), "t")->end == Offset{8});
    CHECK(mesh.log(0, "t").size() == 3);
}

TEST_CASE("a follower that was cut off until its records expired gets in sync again", "[broker_expiry]") {
    MeshShell mesh(3);
    make_topic(mesh);
    store(mesh, 3);
    const std::size_t follower = (*mesh.leader("t") + 1) % 3;
    for (std::size_t i = 0; i < 3; ++i)
        if (i != follower) mesh.cut.insert({i, follower}), mesh.cut.insert({follower, i});
    REQUIRE(mesh.until([&] { return in_sync(mesh, 2); }));
    store(mesh, 5);
    let_expire(mesh);
    mesh.cut.clear();
    CHECK(mesh.until([&] { return in_sync(mesh, 3); }, 60'000));
}

TEST_CASE("a leader keeps its log when retention passes what a slow follower still needs", "[broker_expiry]") {
    MeshShell mesh(3);
    mesh.pass(8'000);
    mesh.recent_bytes = 0;  // followers are served from the disk
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false), mesh.start(i);
    make_topic(mesh);
    const std::size_t leader = *mesh.leader("t"), follower = (leader + 1) % 3;
    const std::uint64_t log = mesh.view(leader, "t")->log;
    mesh.node(follower).is_stalled = true;
    mesh.send(leader, plain_record("t", "on its way"));
    REQUIRE(mesh.until([&] { return in_sync(mesh, 2); }));
    store(mesh, 5);
    let_expire(mesh);
    mesh.node(follower).is_stalled = false;
    CHECK(mesh.until([&] { return in_sync(mesh, 3); }, 60'000));
    CHECK(mesh.view(leader, "t")->log == log);
    for (std::size_t i = 0; i < 3; ++i)
        for (const HealthProblem& each : mesh.broker(i).health(mesh.now)) CHECK(each.kind != "records_damaged");
}

// Each batch that may have to be cut off takes memory, and at the limit no more are accepted.
TEST_CASE("a leader whose followers were away for long takes records again once they are back", "[broker_expiry]") {
    MeshShell mesh(3);
    make_topic(mesh);
    const std::size_t leader = *mesh.leader("t");
    for (std::size_t i = 0; i < 3; ++i)
        if (i != leader) mesh.kill(i);
    mesh.pass(2'000);
    ProduceRequest unanswered = plain_record("t", "x");
    unanswered.acks = Acks::none;
    for (std::size_t i = 0; i < mesh.max_uncommitted_batches + mesh_limits::kRoleTickMs; ++i) {
        mesh.send(leader, unanswered);
        mesh.step();
    }
    REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", "one too many"))) == ErrorCode::not_enough_replicas);
    for (std::size_t i = 0; i < 3; ++i)
        if (i != leader) mesh.start(i);
    CHECK(mesh.until([&] { return in_sync(mesh, 3) && MeshShell::error(mesh.ask(*mesh.leader("t"), plain_record("t", "y"))) == ErrorCode::ok; }, 60'000));
}

TEST_CASE("what thousands of partitions say to a leader goes in messages that it takes", "[broker_expiry]") {
    struct Watched : MeshShell {
        Watched() : MeshShell(3) {
            on_wire = [this](const Buffer& header) {
                Buffer copy = header;
                const auto envelope = decode_peer_envelope(copy);
                if (envelope->kind == PeerKind::follow) most = std::max(most, decode_follows(envelope->payload).value().size());
                if (envelope->kind == PeerKind::progress) most = std::max(most, decode_progress(envelope->payload).value().size());
                return header;
            };
        }
        std::size_t most = 0;
    } mesh;
    make_topic(mesh, 1'000);
    mesh.kill(2);
    mesh.pass(2'000);
    mesh.start(2);
    mesh.pass(5'000);
    CHECK(mesh.most > 100);
    CHECK(mesh.most <= 256);
}
