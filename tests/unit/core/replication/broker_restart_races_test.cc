// Races around a restart that the mesh simulator once found, each played step by step.
#include "node/core/consensus/register_codec.h"
#include "node/core/log/replica_messages.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/startup/check_in.h"
#include "tests/unit/core/support/restarted_mesh.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Shows each peer message to `passes`, and loses those that it rejects.
template <class Mesh>
struct Tapped : Mesh {
    template <class... Arguments>
    explicit Tapped(Arguments... arguments) : Mesh(arguments...) {
        this->on_wire = [this](const Buffer& header) {
            return passes(*decode_peer_envelope(header)) ? header : Buffer(1);
        };
    }
    NodeId id(std::size_t i) { return NodeId{this->node(i).id}; }
    std::function<bool(const PeerEnvelope&)> passes = [](const PeerEnvelope&) { return true; };
};

// Starts node 0, which hears no gossip and no votes from node 2 at first. True if it has node 2's votes before it
// votes.
bool waits_for_votes(Tapped<RestartedMesh>& mesh, bool hears_other_gossip) {
    const std::uint64_t until_ms = mesh.now.monotonic_ms + 1'500;
    bool has_votes = false;
    bool has_claimed = false;
    mesh.passes = [&](const PeerEnvelope& message) {
        if (message.from == mesh.id(0) && message.kind == PeerKind::register_request) has_claimed = true;
        if (message.to != mesh.id(0) || has_claimed) return true;
        const bool is_early = mesh.now.monotonic_ms < until_ms;
        if (message.kind == PeerKind::gossip) return !is_early || (hears_other_gossip && message.from == mesh.id(1));
        if (message.kind != PeerKind::vote_page || message.from != mesh.id(2)) return true;
        has_votes = !is_early;
        return has_votes;
    };
    mesh.start(0);
    REQUIRE(mesh.until([&] { return has_claimed; }));
    mesh.passes = [](const PeerEnvelope&) { return true; };
    return has_votes;
}

}  // namespace

TEST_CASE("a restarted voter copies votes from a voter that a partitioned peer reports as dead") {
    Tapped<RestartedMesh> mesh(3U);
    mesh.kill(0);
    mesh.cut = {{1, 2}, {2, 1}};
    mesh.pass(10'000);
    CHECK(waits_for_votes(mesh, true));
}

TEST_CASE("a restarted voter copies votes from a voter whose acceptor id its journal lacks") {
    Tapped<RestartedMesh> mesh(3U);
    const MeshShell::Disk older = mesh.copy_disk(2);
    mesh.store(3);
    mesh.pass(2'000);
    mesh.kill(2);
    mesh.put_back(2, older);
    mesh.start(2);  // with a new acceptor id, at its old address
    mesh.pass(45'000);
    mesh.kill(0);
    CHECK(waits_for_votes(mesh, false));
}

TEST_CASE("a restarted voter keeps a promise that only another voter remembers") {
    Tapped<RestartedMesh> mesh(3U);
    const MeshShell::Disk older = mesh.copy_disk(0);
    const RegisterKey key = topic_key("promised");
    const auto promised = [&](std::size_t i) {
        Ballot highest;
        for (const auto& write : mesh.node(i).stored) {
            for (const JournalEntry& entry : write) {
                if (entry.type != EntryType::acceptor_record) continue;
                const auto record = decode_acceptor_record(entry.payload.view());
                if (record->key == key) highest = std::max(highest, record->promised);
            }
        }
        return highest;
    };
    mesh.passes = [](const PeerEnvelope& message) { return message.kind != PeerKind::register_reply; };
    mesh.send(1, CreateTopicRequest{"promised", 1, 1, {}});
    REQUIRE(mesh.until([&] { return promised(2) != Ballot{}; }));
    mesh.cut_power();
    mesh.put_back(0, older);
    mesh.passes = [](const PeerEnvelope&) { return true; };
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }));
    CHECK(promised(0) >= promised(2));
}

TEST_CASE("a peer's report of another process under this node's id expires") {
    CheckIn check({}, 0);
    check.on_answer(NodeId{2}, {.memory = AcceptorId{5}, .elsewhere = "sim://9", .received_ms = 1'000});
    CHECK(check.is_contested(1'001));
    CHECK_FALSE(check.is_contested(1'000 + 10 * life_limits::kMostAskAgainMs));
}

TEST_CASE("a node exits whose copy was admitted while it claimed its register") {
    Tapped<RestartedMesh> mesh(3U);
    mesh.kill(0);
    const MeshShell::Disk disk = mesh.copy_disk(0);
    mesh.start(0);
    mesh.kill(0);  // with more starts than its copy, the node seems to be the copy's successor
    bool is_claiming = false;
    mesh.passes = [&](const PeerEnvelope& message) {
        const bool is_original = message.from_nonce == mesh.node(0).id * 1000 + mesh.node(0).lives;
        is_claiming =
            is_claiming || (is_original && message.disk.synced != 0 && message.kind != PeerKind::join_request);
        return !is_original || !is_claiming;
    };
    mesh.start(0);
    REQUIRE(mesh.until([&] { return is_claiming; }));
    const std::size_t copy = mesh.clone(0, disk);
    for (std::size_t i = 1; i <= copy; ++i) mesh.cut.insert({{0, i}, {i, 0}});
    mesh.pass(10'000);
    mesh.start(copy);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }, 60'000));
    mesh.cut.clear();
    mesh.passes = [](const PeerEnvelope&) { return true; };
    CHECK(mesh.until([&] { return !mesh.runs(0); }, 60'000));
    CHECK(mesh.runs(copy));
}

TEST_CASE("a restarted replica stops yielding to a more complete log whose node was replaced") {
    Tapped<RestartedMesh> mesh(2U);
    const std::size_t liar = *mesh.leader("t");
    const std::size_t whole = mesh.follower();
    mesh.store(3);
    const MeshShell::Disk older = mesh.copy_disk(liar);
    mesh.store(2);
    mesh.cut_power();
    mesh.put_back(liar, older);
    bool was_asked = false;
    mesh.passes = [&](const PeerEnvelope& message) {
        was_asked = was_asked || message.kind == PeerKind::log_question;
        return message.kind != PeerKind::log_question;
    };
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return was_asked; }));
    mesh.kill(whole);
    mesh.wipe(whole);
    mesh.pass(3'000);
    mesh.start(whole);
    CHECK(mesh.until([&] { return mesh.is_in_sync(); }, 60'000));
}

TEST_CASE("a restarted replica does not wait for a replaced node that it has forgotten") {
    MeshShell mesh(5, 0);
    mesh.tombstone_ms = 5'000;
    mesh.isr_wait_ms = UINT64_MAX;
    for (std::size_t i = 0; i < 5; ++i) mesh.start(i);
    mesh.pass(8'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::ok);
    const auto is_whole = [&] { return mesh.leader("t") && mesh.view(*mesh.leader("t"), "t")->isr.size() == 3; };
    REQUIRE(mesh.until(is_whole));
    const std::size_t leader = *mesh.leader("t");
    std::vector<std::size_t> followers;
    for (std::size_t i = 0; i < 5; ++i) {
        if (i != leader && mesh.view(i, "t")->is_kept) followers.push_back(i);
    }
    for (const std::size_t each : {leader, followers[0], followers[1]}) mesh.kill(each, false);
    mesh.start(leader);
    for (const std::size_t each : followers) {
        mesh.pass(20'000);  // long enough to forget the node that was replaced before
        CHECK_FALSE(mesh.leader("t"));
        mesh.wipe(each);
        mesh.start(each);
    }
    CHECK(mesh.until(is_whole, 60'000));
}

TEST_CASE("a leader sends a follower no read that the log's start has overtaken") {
    Tapped<MeshShell> mesh(std::size_t{3}, std::size_t{0});
    mesh.recent_bytes = 0;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    mesh.pass(5'000);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "1"}}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.leader("t") && mesh.view(*mesh.leader("t"), "t")->isr.size() == 3; }));
    const std::size_t leader = *mesh.leader("t");
    const std::size_t follower = (leader + 1) % 3;
    mesh.kill(follower);
    REQUIRE(MeshShell::error(mesh.ask(leader, batch_request("t"), make_batch({"a", "b", "c"}))) == ErrorCode::ok);
    mesh.passes = [&](const PeerEnvelope& message) {
        if (message.kind != PeerKind::chunks || message.to != mesh.id(follower)) return true;
        const auto chunks = decode_chunks(message.payload);
        for (const Chunk& each : *chunks) {
            if (each.lineage) mesh.node(leader).is_stalled = mesh.view(leader, "t")->start == Offset{};
            if (each.frames > 0) CHECK(each.base >= each.start);
        }
        return true;
    };
    mesh.start(follower);
    REQUIRE(mesh.until([&] { return mesh.node(leader).is_stalled && !mesh.node(leader).reads.empty(); }));
    mesh.send(leader, PurgeRequest{"t", {}, Offset{2}});
    REQUIRE(mesh.until([&] { return mesh.view(leader, "t")->start == Offset{2}; }));
    mesh.node(leader).is_stalled = false;
    CHECK(mesh.until([&] { return mesh.view(follower, "t")->end == Offset{3}; }));
}
