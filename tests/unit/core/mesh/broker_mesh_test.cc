// Several brokers as one mesh: agreed topics, replicas, failover.
#include "node/core/base/mesh_limits.h"
#include "node/core/peer/peer_envelope.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/log/replica_messages.h"
#include "node/core/log/topic/topic_register.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

CreateTopicRequest replicated(std::string_view topic, std::uint32_t partitions = 1, std::string_view min_insync = "2") {
    return {topic, partitions, 3, {{"min_insync", min_insync}}};
}

bool all_alive(MeshShell& mesh, std::size_t nodes) {
    for (std::size_t i = 0; i < nodes; ++i) {
        const auto answer = mesh.ask(i, ClusterInfoRequest{});
        const auto& info = body_of<ClusterInfoResponse>(answer);
        if (info.nodes.size() != nodes) return false;
        for (const NodeInfo& node : info.nodes)
            if (node.state != "alive") return false;
    }
    return true;
}

std::size_t voters(MeshShell& mesh, std::size_t asked = 0) {
    const auto answer = mesh.ask(asked, ClusterInfoRequest{});
    const auto& info = body_of<ClusterInfoResponse>(answer);
    return static_cast<std::size_t>(std::count_if(info.nodes.begin(), info.nodes.end(), [](const NodeInfo& node) { return node.voter; }));
}

bool in_sync(MeshShell& mesh, std::string_view topic, std::size_t replicas) {
    const auto leader = mesh.leader(topic);
    return leader && mesh.view(*leader, topic)->isr.size() == replicas;
}

}  // namespace

TEST_CASE("three nodes become one mesh with three voters", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3); }));
    CHECK(mesh.until([&] { return voters(mesh) == 3; }));
    CHECK(mesh.until([&] { return voters(mesh, 2) == 3; }));
}

TEST_CASE("whoever makes a topic hears of it once all its replicas are in sync", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(1, replicated("t", 4))) == ErrorCode::ok);
    for (std::uint32_t partition = 0; partition < 4; ++partition) CHECK(mesh.view(*mesh.leader("t", partition), "t", partition)->isr.size() == 3);
}

TEST_CASE("who is not to found a partition does not outbid who is", "[broker_mesh]") {
    struct Counting : MeshShell {
        Counting() : MeshShell(3) {
            on_wire = [this](const Buffer& header) {
                const auto envelope = decode_peer_envelope(header);
                if (envelope->kind != PeerKind::register_reply) return header;
                if (std::holds_alternative<Outbid>(decode_acceptor_answer(envelope->payload)->reply)) ++outbid;
                return header;
            };
        }
        std::size_t outbid = 0;
    } mesh;
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    mesh.outbid = 0;
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("wide", 100))) == ErrorCode::ok);
    CHECK(mesh.outbid == 0);
}

TEST_CASE("a topic made on one node is known on all, and replicated", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    CHECK(MeshShell::error(mesh.ask(1, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    for (std::size_t i = 0; i < 3; ++i) {
        const auto answer = mesh.ask(i, plain_record("t", "from " + std::to_string(i)));
        const auto& stored = body_of<ProduceResponse>(answer);
        CHECK(stored.offset == Offset{i});
        CHECK(stored.durable_copies == 3);
    }
    for (std::size_t i = 0; i < 3; ++i) CHECK(values_of(mesh.ask(i, fetch_request("t", 0))).size() == 3);
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.log(i, "t") == mesh.log(0, "t"));
    CHECK(mesh.log(0, "t").size() == 3);
}

TEST_CASE("when the leader dies another one goes on, and the dead one catches up when it is back", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    std::uint64_t records = 0;
    for (int round = 0; round < 4; ++round) {
        const std::size_t leader = *mesh.leader("t");
        const std::size_t other = (leader + 1) % 3;
        for (int i = 0; i < 5; ++i)
            REQUIRE(body_of<ProduceResponse>(mesh.ask(other, plain_record("t", "x"))).offset == Offset{records++});
        const std::uint64_t killed_ms = mesh.now.monotonic_ms;
        mesh.kill(leader);
        REQUIRE(mesh.until([&] { return mesh.leader("t") && *mesh.leader("t") != leader; }));
        while (MeshShell::error(mesh.ask(other, plain_record("t", "y"))) != ErrorCode::ok) mesh.step();
        ++records;
        INFO("gap of " << mesh.now.monotonic_ms - killed_ms << " ms");
        CHECK(mesh.now.monotonic_ms - killed_ms < 3'000);
        mesh.start(leader);
        REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
        REQUIRE(mesh.until([&] { return mesh.log(leader, "t") == mesh.log(other, "t"); }));
    }
    CHECK(mesh.view(0, "t")->end == Offset{records});
}

// Looked at in its turn only, it might be probed up to two intervals (400 ms) after it fell silent.
TEST_CASE("a leader that falls silent amid its work is found dead without waiting for its turn", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    std::uint64_t longest_ms = 0;
    for (std::uint64_t round = 0; round < 12; ++round) {
        REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
        mesh.pass(37 * round);  // any moment between two probes
        const std::size_t leader = *mesh.leader("t");
        REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", "x"))) == ErrorCode::ok);
        for (std::size_t i = 0; i < 3; ++i) mesh.cut.insert({leader, i});
        const std::uint64_t cut_ms = mesh.now.monotonic_ms;
        REQUIRE(mesh.until([&] { return mesh.leader("t") != leader; }));
        longest_ms = std::max(longest_ms, mesh.now.monotonic_ms - cut_ms);
        mesh.cut.clear();
    }
    CHECK(longest_ms < 900);
}

TEST_CASE("a topic is not deleted long after its deletion was given up for want of voters", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    mesh.kill(1);
    mesh.kill(2);
    const auto answer = mesh.ask(0, DeleteTopicRequest{"t"});
    CHECK(MeshShell::error(answer) == ErrorCode::unconfirmed);
    mesh.pass(2'000);
    mesh.start(1);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    mesh.pass(5'000);
    CHECK(mesh.view(0, "t"));
    CHECK(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
}

// Without an end its checkpoint, and its followers', would outgrow a segment: then nothing can be stored any more (sedge-mesh-sim
// --scenario three_ways, seed 18).
TEST_CASE("a leader takes only so much with acks=leader while too few replicas are in sync", "[broker_mesh]") {
    MeshShell mesh(5);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 5) && voters(mesh) == 5; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    mesh.max_uncommitted_batches = 50;
    for (std::size_t i = 0; i < 5; ++i) mesh.kill(i, false);
    for (std::size_t i = 0; i < 5; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }, 60'000));
    const std::size_t leader = *mesh.leader("t");
    std::vector<std::size_t> followers;
    for (std::size_t i = 0; i < 5; ++i)
        if (i != leader && mesh.view(i, "t")->is_kept) followers.push_back(i);
    for (const std::size_t each : followers) mesh.kill(each);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 1); }));

    ProduceRequest record = plain_record("t", "x");
    record.acks = Acks::leader;
    ErrorCode code = ErrorCode::ok;
    for (int taken = 0; taken < 1'000 && code == ErrorCode::ok; ++taken) code = MeshShell::error(mesh.ask(leader, record));
    CHECK(code == ErrorCode::not_enough_replicas);
    for (const std::size_t each : followers) mesh.start(each);
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(leader, record)) == ErrorCode::ok; }, 60'000));
}

TEST_CASE("a leader takes only so much with acks=leader while the disk of the only voter hangs", "[broker_mesh]") {
    MeshShell mesh(2);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 2) && voters(mesh) == 1; }));
    mesh.max_uncommitted_batches = 50;
    mesh.kill(1, false);
    mesh.start(1);
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 2, 2, {}})) == ErrorCode::topic_exists; }, 60'000));
    std::uint32_t led = 0;  // by the one that does not vote
    REQUIRE(mesh.until([&] {
        for (led = 0; led < 2; ++led)
            if (mesh.leader("t", led) == 1u && mesh.view(1, "t", led)->isr.size() == 2) return true;
        return false;
    }, 60'000));
    mesh.node(0).is_stalled = true;
    mesh.pass(10'000);
    ProduceRequest record = plain_record("t", "x", led);
    record.acks = Acks::leader;
    ErrorCode code = ErrorCode::ok;
    for (int taken = 0; taken < 1'000 && code == ErrorCode::ok; ++taken) code = MeshShell::error(mesh.ask(1, record));
    CHECK(code == ErrorCode::not_enough_replicas);
    mesh.node(0).is_stalled = false;
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(1, record)) == ErrorCode::ok; }, 60'000));
}

TEST_CASE("what a leader stored alone is cut off when it comes back", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "kept"))) == ErrorCode::ok);
    const std::size_t leader = *mesh.leader("t");
    for (std::size_t i = 0; i < 3; ++i) {
        mesh.cut.insert({leader, i});
        mesh.cut.insert({i, leader});
    }
    const auto lost = mesh.send(leader, plain_record("t", "lost"));
    mesh.pass(20);
    CHECK(!mesh.take(lost));
    CHECK(mesh.log(leader, "t").size() == 2);
    REQUIRE(mesh.until([&] { return mesh.leader("t") != leader; }));
    const std::size_t next = *mesh.leader("t");
    REQUIRE(MeshShell::error(mesh.ask(next, plain_record("t", "instead"))) == ErrorCode::ok);
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return mesh.log(leader, "t") == mesh.log(next, "t"); }));
    CHECK(mesh.log(leader, "t").size() == 2);
    const auto told = mesh.take(lost);
    REQUIRE(told);
    CHECK(MeshShell::error(*told) == ErrorCode::unconfirmed);
    REQUIRE(mesh.node(leader).kept_aside.size() == 1);
    CHECK(as_text(mesh.node(leader).kept_aside.front()).find("lost") != std::string::npos);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
}

// sedge-mesh-sim seed 21294: a producer was told an offset of another one's partition.
TEST_CASE("an answer to what a node had sent on before it was restarted reaches nobody", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    const std::size_t leader = *mesh.leader("t");
    const std::size_t other = (leader + 1) % 3;
    mesh.node(leader).is_stalled = true;
    const auto before = mesh.send(other, plain_record("t", "before"));
    mesh.pass(3);
    mesh.kill(other, false);
    mesh.start(other);
    REQUIRE(mesh.until([&] { return mesh.view(other, "t")->isr.size() == 3; }, 500));
    const auto after = mesh.send(other, plain_record("t", "after"));
    mesh.pass(3);
    mesh.node(leader).is_stalled = false;
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return (answer = mesh.take(after)).has_value(); }));
    CHECK(body_of<ProduceResponse>(*answer).offset == Offset{1});
    CHECK(!mesh.take(before));
}

TEST_CASE("a node that comes back with an empty disk is filled again before it counts", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    for (int i = 0; i < 50; ++i) REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "x"))) == ErrorCode::ok);
    const std::size_t wiped = (*mesh.leader("t") + 1) % 3;
    mesh.kill(wiped);
    mesh.wipe(wiped);
    mesh.pass(2'000);
    mesh.start(wiped);
    REQUIRE(mesh.until([&] { return mesh.view(wiped, "t") && mesh.view(wiped, "t")->end == Offset{50}; }));
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    CHECK(mesh.log(wiped, "t") == mesh.log(*mesh.leader("t"), "t"));
}

namespace {

void tell(MeshShell& mesh, std::size_t from, std::size_t to, PeerKind kind, ByteView payload) {
    Buffer header;
    encode_peer_envelope({kPeerVersion, std::string(32, 'e'), NodeId{mesh.node(from).id}, mesh.node(from).id * 1000 + 1,
                          NodeId{mesh.node(to).id}, kind, payload}, header);
    TestMessage message({std::move(header)});
    mesh.broker(to).on_peer_message(mesh.now, message);
}

void ask_to_follow(MeshShell& mesh, std::size_t from, std::size_t to, const Follow& follow) {
    Buffer payload;
    encode_follows({follow}, payload);
    tell(mesh, from, to, PeerKind::follow, payload);
}

}  // namespace

TEST_CASE("a follower whose questions came in the wrong order is heard again", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    const std::size_t leader = *mesh.leader("t"), follower = (leader + 1) % 3;
    const auto here = mesh.view(leader, "t");
    // From before it began its present log, and late.
    const Follow late{here->id, here->epoch, LogId{77}, Offset{0}, {}};
    ask_to_follow(mesh, follower, leader, late);
    mesh.pass(5'000);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "x"))) == ErrorCode::ok);
    CHECK(mesh.until([&] { return in_sync(mesh, "t", 3); }));
}

TEST_CASE("a follower that knows sooner than its leader who leads need not ask again", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    const std::size_t before = *mesh.leader("t"), leader = (before + 1) % 3, follower = (before + 2) % 3;
    const auto view = mesh.view(follower, "t");
    PartitionRegister chosen{Epoch{view->epoch.value + 1}, NodeId{mesh.node(leader).id}, mesh.node(leader).id * 1000 + 1, false, {}};
    for (const auto& [node, log] : view->isr) chosen.isr.push_back({NodeId{node}, LogId{log}});
    ChosenValue value{Ballot{std::uint64_t{1} << 40, AcceptorId{1}, 1}, {}};
    encode_partition_register(chosen, value.value);
    Buffer news;
    encode_register_news(RegisterNews{{partition_key(view->id), value}}, news);

    mesh.cut = {{follower, leader}};  // it asks once, and that comes together with the news
    tell(mesh, before, follower, PeerKind::register_news, news);
    mesh.pass(5);
    REQUIRE(mesh.view(follower, "t")->epoch == chosen.epoch);
    tell(mesh, before, leader, PeerKind::register_news, news);
    ask_to_follow(mesh, follower, leader, {view->id, chosen.epoch, LogId{view->log}, view->end, {}});
    REQUIRE(mesh.until([&] { return mesh.view(leader, "t")->leads; }, 10));
    (void)mesh.send(leader, plain_record("t", "x"));
    CHECK(mesh.until([&] { return mesh.view(follower, "t")->end == Offset{1}; }, 10));
}

TEST_CASE("records without key or partition are taken by any node, and spread", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    const std::uint32_t replicas = GENERATE(1u, 3u);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 6, replicas, {}})) == ErrorCode::ok);
    std::set<std::uint32_t> partitions;
    for (int i = 0; i < 600; ++i) {
        ProduceRequest record = plain_record("t", "x");
        record.partition.reset();
        const auto answer = mesh.ask(0, record);
        REQUIRE(MeshShell::error(answer) == ErrorCode::ok);
        partitions.insert(body_of<ProduceResponse>(answer).partition.value);
    }
    CHECK(partitions.size() == 6);
    // Those that nobody can lead now are passed over.
    mesh.kill(2);
    mesh.pass(5'000);
    for (int i = 0; i < 100; ++i) {
        ProduceRequest record = plain_record("t", "x");
        record.partition.reset();
        REQUIRE(MeshShell::error(mesh.ask(0, record)) == ErrorCode::ok);
    }
}

TEST_CASE("nothing is read from the disk for a follower that is gone", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    mesh.recent_bytes = 0;
    const std::size_t leader = *mesh.leader("t"), gone = (leader + 1) % 3;
    for (const std::size_t each : {leader, gone}) mesh.kill(each);
    mesh.wipe(gone);  // it comes back as another one
    for (const std::size_t each : {leader, gone}) mesh.start(each);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3) && mesh.leader("t") == leader; }, 60'000));
    mesh.cut = {{leader, gone}};  // it lives, and falls behind
    for (int i = 0; i < 50; ++i) REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", "x"))) == ErrorCode::ok);
    REQUIRE(in_sync(mesh, "t", 2));
    mesh.kill(gone);
    mesh.pass(3'000);

    const std::size_t reads = mesh.node(leader).reads_done;
    CHECK(reads > 0);  // while it lived
    mesh.pass(10'000);
    CHECK(mesh.node(leader).reads_done == reads);
}

TEST_CASE("a mesh that loses power as a whole comes back with everything", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(2, replicated("t", 4))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    for (int i = 0; i < 10; ++i) REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "x"))) == ErrorCode::ok);
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }, 60'000));
    CHECK(body_of<ProduceResponse>(mesh.ask(1, plain_record("t", "next"))).offset == Offset{10});
}

TEST_CASE("without enough replicas in sync nothing is stored", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t", 1, "3"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    const std::size_t leader = *mesh.leader("t");
    mesh.kill((leader + 1) % 3);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 2); }));
    CHECK(MeshShell::error(mesh.ask(leader, plain_record("t", "x"))) == ErrorCode::not_enough_replicas);
}

TEST_CASE("a topic is described with its leaders' offsets, whoever is asked", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    const std::uint32_t replicas = GENERATE(1u, 2u);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 3, replicas, {}})) == ErrorCode::ok);
    for (std::uint32_t partition = 0; partition < 3; ++partition)
        for (std::uint32_t i = 0; i <= partition; ++i) {
            auto record = plain_record("t", "x");
            record.partition = PartitionIndex{partition};
            REQUIRE(MeshShell::error(mesh.ask(i, record)) == ErrorCode::ok);
        }
    const auto ends = [&](std::size_t asked) {
        const auto answer = mesh.ask(asked, DescribeTopicRequest{"t"});
        std::vector<std::uint64_t> out;
        for (const PartitionInfo& each : body_of<TopicResponse>(answer).topic.partitions) out.push_back(each.high_watermark.value);
        return out;
    };
    for (std::size_t i = 0; i < 3; ++i) CHECK(ends(i) == std::vector<std::uint64_t>{1, 2, 3});
    // Leaders that say nothing are not waited for for long.
    for (std::size_t i = 1; i < 3; ++i) mesh.cut.insert({i, 0});
    const std::uint64_t asked_ms = mesh.now.monotonic_ms;
    CHECK(ends(0).size() == 3);
    CHECK(mesh.now.monotonic_ms - asked_ms <= mesh_limits::kDescribePatienceMs + 10);
}

TEST_CASE("a follower in sync answers those who read from any replica", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    REQUIRE(MeshShell::error(mesh.ask(0, replicated("t"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return in_sync(mesh, "t", 3); }));
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "a"))) == ErrorCode::ok);
    const std::size_t leader = *mesh.leader("t");
    const std::size_t follower = (leader + 1) % 3;
    REQUIRE(mesh.until([&] { return mesh.view(follower, "t")->high_watermark == Offset{1}; }));
    auto fetch = fetch_request("t", 1, 10'000);
    fetch.any_replica = true;
    const auto waits = mesh.send(follower, fetch);
    mesh.pass(50);
    CHECK(!mesh.take(waits));
    REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", "b"))) == ErrorCode::ok);
    mesh.pass(mesh_limits::kRoleTickMs + 50);  // the follower hears that it is committed
    CHECK(values_of(*mesh.take(waits)).size() == 1);
    // What lies outside of its log is for the leader to judge.
    fetch.offset = Offset{9};
    CHECK(MeshShell::error(mesh.ask(follower, fetch)) == ErrorCode::offset_out_of_range);

    fetch.offset = Offset{0};
    mesh.cut = {{leader, follower}, {follower, leader}};
    CHECK(values_of(mesh.ask(follower, fetch)).size() == 2);
    // Once it has not heard of its leader for a while it is no place to wait at.
    mesh.pass(mesh_limits::kSilenceMs);
    fetch.offset = Offset{2};
    const auto late = mesh.send(follower, fetch);
    mesh.pass(20);
    const auto answer = mesh.take(late);
    CHECK((!answer || MeshShell::error(*answer) == ErrorCode::not_leader));
}

TEST_CASE("every partition of every topic gets a leader", "[broker_mesh]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return all_alive(mesh, 3) && voters(mesh) == 3; }));
    for (const std::string name : {"t", "u", "v", "w"}) {
        REQUIRE(MeshShell::error(mesh.ask(0, replicated(name, 5))) == ErrorCode::ok);
        for (std::uint32_t partition = 0; partition < 5; ++partition) CHECK(mesh.until([&] { return mesh.leader(name, partition).has_value(); }, 5'000));
    }
}
