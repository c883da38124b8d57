// Older disks and copied ones in a mesh: noticed, and never at the cost of an acknowledged record.
#include "node/core/base/mesh_limits.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/startup/node_life.h"
#include "node/core/peer/peer_envelope.h"
#include "schema/msgpack.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct LivesShell : MeshShell {
    explicit LivesShell(std::size_t nodes) : MeshShell(nodes), nodes_at_first(nodes) {
        REQUIRE(until([&] { return voters() == (nodes % 2 == 1 ? nodes : nodes - 1); }));
        const CreateTopicRequest create{"t", 1, static_cast<std::uint32_t>(nodes), {{"min_insync", "2"}}};
        REQUIRE(until([&] { return error(ask(0, create)) == ErrorCode::ok; }));  // once it knows them all
        REQUIRE(until([&] { return in_sync(); }));
    }

    std::size_t voters() {
        const auto answer = ask(0, ClusterInfoRequest{});
        const auto& info = body_of<ClusterInfoResponse>(answer);
        return static_cast<std::size_t>(std::count_if(info.nodes.begin(), info.nodes.end(), [](const NodeInfo& each) { return each.voter; }));
    }
    bool in_sync() {
        const auto at = leader("t");
        return at && view(*at, "t")->isr.size() == nodes_at_first;
    }
    void store(std::size_t asked, int records) {
        for (int i = 0; i < records; ++i) {
            while (error(ask(asked, plain_record("t", std::to_string(stored)))) != ErrorCode::ok) step();
            ++stored;
        }
    }
    std::uint64_t records(std::size_t i) {
        const auto here = view(i, "t");
        return here ? here->end.value : 0;
    }
    double metric(std::size_t i, std::string_view name) {
        for (const Metric& each : broker(i).metrics())
            if (each.name == name) return each.value;
        return -1;
    }
    bool is_settled(std::size_t i) {
        const auto all = broker(i).health(Now{now.monotonic_ms + mesh_limits::kSilenceMs, now.wall_ms, true});  // so long it is no trouble
        return std::none_of(all.begin(), all.end(), [](const HealthProblem& each) { return each.kind == "waiting_for_voters"; });
    }

    // From now on every message is one of a node that knows nothing of lives.
    void go_back_in_time() {
        on_wire = [](const Buffer& header) {
            const auto envelope = decode_peer_envelope(header);
            Buffer old;
            MsgpackWriter writer(old);
            writer.array(7);
            writer.uint(envelope->version);
            writer.str(envelope->mesh_id);
            for (const std::uint64_t each : {envelope->from.value, envelope->from_nonce, envelope->to.value, static_cast<std::uint64_t>(envelope->kind)})
                writer.uint(each);
            writer.bin(envelope->payload);
            return old;
        };
    }

    const std::size_t nodes_at_first;
    std::uint64_t stored = 0;
};

}  // namespace

TEST_CASE("a disk that only restarts keeps its logs and its vote", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    for (std::size_t i = 0; i < 3; ++i) {
        const std::uint64_t log = mesh.view(i, "t")->log;
        mesh.kill(i);
        mesh.start(i);
        REQUIRE(mesh.until([&] { return mesh.in_sync(); }));
        CHECK(mesh.view(i, "t")->log == log);
        CHECK(mesh.metric(i, "sedge_older_disks_total") == 0);
    }
    CHECK(mesh.voters() == 3);
}

TEST_CASE("an older copy of a disk does not lead, though its node is in the ISR", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    const std::size_t leader = *mesh.leader("t");
    const std::size_t older = (leader + 1) % 3, other = (leader + 2) % 3;
    const MeshShell::Disk backup = mesh.copy_disk(older);
    const std::uint64_t log = mesh.view(older, "t")->log;
    mesh.store(other, 20);
    mesh.pass(1'000);
    mesh.kill(leader);
    mesh.kill(older);
    mesh.put_back(older, backup);
    mesh.start(older);
    // Two of three memories that vote are gone for now: nobody can lead, least of all the older disk.
    mesh.pass(5'000);
    CHECK(!mesh.leader("t"));
    mesh.start(leader);
    REQUIRE(mesh.until([&] { return mesh.records(older) == 25; }, 60'000));
    CHECK(mesh.metric(older, "sedge_older_disks_total") == 1);
    CHECK(mesh.view(older, "t")->log != log);
    mesh.store(older, 1);
    REQUIRE(mesh.until([&] { return mesh.in_sync() && mesh.voters() == 3; }, 60'000));
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.log(i, "t") == mesh.log(other, "t"));
    CHECK(mesh.records(other) == mesh.stored);
}

TEST_CASE("an older disk does not catch up with its own past by starting again and again", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    const std::size_t older = (*mesh.leader("t") + 1) % 3;
    const MeshShell::Disk backup = mesh.copy_disk(older);
    mesh.store(0, 20);
    mesh.pass(1'000);
    const std::size_t commits = mesh.node(older).stored.size();
    mesh.kill(older);
    mesh.put_back(older, backup);
    for (std::size_t other = 0; other < 3; ++other) mesh.cut.insert({{other, older}, {older, other}});
    while (mesh.node(older).stored.size() <= commits) {
        mesh.start(older);
        mesh.pass(10);
        mesh.kill(older);
    }
    mesh.cut.clear();
    mesh.start(older);
    REQUIRE(mesh.until([&] { return mesh.in_sync() && mesh.log(older, "t").size() == 25; }, 60'000));
    CHECK(mesh.metric(older, "sedge_older_disks_total") == 1);
}

TEST_CASE("a start that has not heard from the voters does not call a topic unknown", "[broker_life]") {
    LivesShell mesh(3);
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    mesh.start(0);
    mesh.pass(1'000);
    CHECK(MeshShell::error(mesh.ask(0, DescribeTopicRequest{"new"})) == ErrorCode::not_leader);
    CHECK(MeshShell::error(mesh.ask(0, MetadataRequest{{"new"}})) == ErrorCode::not_leader);
    mesh.start(1);
    REQUIRE(mesh.until([&] { return mesh.is_settled(0); }));
    // Nor before the others had the time to tell of all.
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(0, DescribeTopicRequest{"new"})) == ErrorCode::unknown_topic; }));
}

TEST_CASE("no process ends because one message says that another has its place", "[broker_life]") {
    LivesShell mesh(3);
    const std::string mesh_id(32, 'e');
    const NodeId told{mesh.node(0).id}, teller{mesh.node(1).id};
    Buffer life, news, header;
    encode_node_life({AcceptorId{7}, 99, 12'345, "sim://9"}, life);
    encode_register_news({{life_key(told), {Ballot{std::uint64_t{1} << 40, AcceptorId{7}, 1}, life}}}, news);
    encode_peer_envelope({kPeerVersion, mesh_id, teller, 1, told, PeerKind::register_news, news}, header);
    TestMessage message({std::move(header)});
    mesh.broker(0).on_peer_message(mesh.now, message);
    mesh.pass(3'000);
    CHECK(mesh.runs(0));
    CHECK(mesh.node(0).last_words.empty());
    mesh.store(0, 1);
}

TEST_CASE("a mesh that lost power as a whole still notices an older disk", "[broker_life]") {
    LivesShell mesh(3);
    const std::size_t older = (*mesh.leader("t") + 1) % 3;
    const MeshShell::Disk backup = mesh.copy_disk(older);
    for (int i = 0; i < 4; ++i) {
        mesh.store(0, 5);
        mesh.pass(1'000);
    }
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    mesh.put_back(older, backup);
    for (std::size_t i = 0; i < 3; ++i) mesh.start((older + i) % 3);
    REQUIRE(mesh.until([&] { return mesh.in_sync(); }, 60'000));
    CHECK(mesh.metric(older, "sedge_older_disks_total") == 1);
    CHECK(mesh.until([&] { return mesh.records(older) == 20; }));
    CHECK(mesh.until([&] { return mesh.voters() == 3; }, 60'000));
}

TEST_CASE("a backup from before the last start is noticed by the node's register alone", "[broker_life]") {
    LivesShell mesh(3);
    const std::size_t older = (*mesh.leader("t") + 1) % 3;
    mesh.kill(older);
    const MeshShell::Disk backup = mesh.copy_disk(older);
    mesh.start(older);
    REQUIRE(mesh.until([&] { return mesh.is_settled(older); }));
    mesh.kill(older);
    mesh.put_back(older, backup);
    mesh.start(older);
    REQUIRE(mesh.until([&] { return mesh.metric(older, "sedge_older_disks_total") == 1; }));
    REQUIRE(mesh.until([&] { return mesh.in_sync(); }));
}

TEST_CASE("the only voter of two nodes takes its memory back from the other one", "[broker_life]") {
    LivesShell mesh(2);
    mesh.store(0, 5);
    const MeshShell::Disk backup = mesh.copy_disk(0);
    mesh.store(1, 20);
    // What the backup does not know is agreed too.
    REQUIRE(MeshShell::error(mesh.ask(1, CreateTopicRequest{"u", 1, 2, {}})) == ErrorCode::ok);
    mesh.pass(2'000);
    for (int again = 0; again < 2; ++again) {
        mesh.kill(0);
        if (again == 0) mesh.put_back(0, backup);
        mesh.start(0);
        REQUIRE(mesh.until([&] { return mesh.in_sync(); }, 30'000));
        CHECK(mesh.metric(0, "sedge_older_disks_total") == (again == 0 ? 1 : 0));
        CHECK(mesh.until([&] { return mesh.records(0) == 25 && mesh.records(1) == 25; }));
        CHECK(mesh.until([&] { return mesh.leader("u").has_value(); }));
    }
    mesh.store(0, 1);
}

TEST_CASE("a disk from when its node voted alone gets a new vote where others vote, too", "[broker_life]") {
    MeshShell mesh(3);
    const auto voters = [&](std::size_t asked) {
        const auto answer = mesh.ask(asked, ClusterInfoRequest{});
        const auto& info = body_of<ClusterInfoResponse>(answer);
        return std::count_if(info.nodes.begin(), info.nodes.end(), [](const NodeInfo& each) { return each.voter; });
    };
    mesh.kill(2);
    mesh.wipe(2);
    const MeshShell::Disk early = mesh.copy_disk(0);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return voters(0) == 3 && voters(1) == 3; }, 60'000));
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(1, CreateTopicRequest{"t", 1, 3, {}})) == ErrorCode::topic_exists; }));
    mesh.pass(5'000);
    mesh.kill(0);
    mesh.kill(2);
    mesh.put_back(0, early);
    mesh.start(0);
    // Two of the three are there, and one of them has forgotten its votes: they must not decide anything.
    const auto made = mesh.send(1, CreateTopicRequest{"u", 1, 2, {}});
    mesh.pass(20'000);
    if (const auto answer = mesh.take(made)) CHECK(MeshShell::error(*answer) != ErrorCode::ok);
    mesh.start(2);
    CHECK(mesh.until([&] { return MeshShell::error(mesh.ask(1, CreateTopicRequest{"v", 1, 3, {}})) == ErrorCode::topic_exists; }, 60'000));
}

TEST_CASE("a copy of a running node's disk is refused, and the node goes on", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    const std::size_t original = GENERATE(0u, 1u, 2u);
    const std::size_t copy = mesh.clone(original, mesh.copy_disk(original));
    mesh.start(copy);
    REQUIRE(mesh.until([&] { return !mesh.runs(copy); }));
    CHECK(mesh.node(copy).last_words.find("copy") != std::string::npos);
    CHECK(mesh.node(copy).last_words.find('\n') == std::string::npos);
    mesh.store(0, 5);
    CHECK(mesh.in_sync());
    CHECK(mesh.runs(original));
}

TEST_CASE("a copy that starts while its original is cut off takes its place, and the original ends", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    const std::size_t original = *mesh.leader("t");
    const std::size_t copy = mesh.clone(original, mesh.copy_disk(original));
    for (std::size_t i = 0; i < 4; ++i) {
        mesh.cut.insert({original, i});
        mesh.cut.insert({i, original});
    }
    const std::size_t other = (original + 1) % 3;
    mesh.store(other, 5);
    mesh.start(copy);
    REQUIRE(mesh.until([&] { return mesh.records(copy) == 10; }, 30'000));
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return !mesh.runs(original); }, 30'000));
    CHECK(mesh.node(original).last_words.find("taken the place") != std::string::npos);
    mesh.store(other, 5);
    REQUIRE(mesh.until([&] { return mesh.records(copy) == 15; }));
}

TEST_CASE("without a majority of voters a start neither votes nor leads, and says so", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i, false);
    mesh.start(0);
    mesh.pass(5'000);
    CHECK(!mesh.leader("t"));
    CHECK(!mesh.is_settled(0));
    mesh.start(1);
    REQUIRE(mesh.until([&] { return mesh.leader("t").has_value(); }, 30'000));
    CHECK(mesh.until([&] { return mesh.is_settled(0); }));
    mesh.store(0, 1);
}

TEST_CASE("with durability=os a log is another one after its machine went down, and only then", "[broker_life]") {
    LivesShell mesh(3);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"os", 1, 3, {{"durability", "os"}}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.leader("os") && mesh.view(*mesh.leader("os"), "os")->isr.size() == 3; }));
    const std::size_t node = (*mesh.leader("os") + 1) % 3;
    const auto store = [&] {
        while (MeshShell::error(mesh.ask(node, plain_record("os", "x"))) != ErrorCode::ok) mesh.step();
    };
    const auto log_after = [&](bool is_clean, bool machine_restarts) {
        store();
        if (is_clean) {
            mesh.broker(node).begin_shutdown(mesh.now);
            REQUIRE(mesh.until([&] { return mesh.broker(node).is_idle(); }));
        }
        mesh.kill(node);
        if (machine_restarts) ++mesh.node(node).boot;
        mesh.start(node);
        REQUIRE(mesh.until([&] { return mesh.leader("os") && mesh.view(*mesh.leader("os"), "os")->isr.size() == 3; }, 30'000));
        return mesh.view(node, "os")->log;
    };
    const std::uint64_t synced = mesh.view(node, "t")->log;
    std::uint64_t log = mesh.view(node, "os")->log;
    CHECK(log_after(false, false) == log);
    CHECK(log_after(true, true) == log);
    CHECK(log_after(false, true) != log);
    log = mesh.view(node, "os")->log;
    CHECK(log_after(false, false) == log);
    CHECK(mesh.view(node, "t")->log == synced);
}

TEST_CASE("topics with durability=os go on by themselves after all machines went down", "[broker_life]") {
    LivesShell mesh(3);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"os", 1, 3, {{"durability", "os"}}})) == ErrorCode::ok);
    const auto is_whole = [&] { return mesh.leader("os") && mesh.view(*mesh.leader("os"), "os")->isr.size() == 3; };
    REQUIRE(mesh.until(is_whole));
    while (MeshShell::error(mesh.ask(0, plain_record("os", "x"))) != ErrorCode::ok) mesh.step();
    for (std::size_t i = 0; i < 3; ++i) {
        mesh.kill(i);
        ++mesh.node(i).boot;
    }
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until(is_whole, 30'000));
    CHECK(mesh.view(0, "os")->end.value >= 1);
    CHECK(mesh.until([&] { return mesh.in_sync(); }));
}

TEST_CASE("a mesh that is restored as a whole from backups taken one after the other goes on", "[broker_life]") {
    LivesShell mesh(3);
    std::vector<MeshShell::Disk> backups;
    for (std::size_t i = 0; i < 3; ++i) {
        for (int again = 0; again < 3; ++again) {  // the others hear of it, and write it down
            mesh.store(0, 5);
            mesh.pass(1'000);
        }
        backups.push_back(mesh.copy_disk(i));
    }
    for (std::size_t i = 0; i < 3; ++i) mesh.kill(i);
    for (std::size_t i = 0; i < 3; ++i) mesh.put_back(i, backups[i]);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    // Two of three voters have forgotten something.
    REQUIRE(mesh.until([&] { return mesh.in_sync(); }, 90'000));
    CHECK(mesh.metric(0, "sedge_older_disks_total") == 1);
    CHECK(mesh.metric(1, "sedge_older_disks_total") == 1);
    CHECK(mesh.metric(2, "sedge_older_disks_total") == 0);
    CHECK(mesh.until([&] { return mesh.records(0) == mesh.stored && mesh.records(1) == mesh.stored; }));
    mesh.store(1, 1);
    CHECK(mesh.until([&] { return mesh.voters() == 3; }, 60'000));
    mesh.kill(0);
    mesh.start(0);
    REQUIRE(mesh.until([&] { return mesh.in_sync() && mesh.is_settled(0); }, 30'000));
    CHECK(mesh.metric(0, "sedge_older_disks_total") == 0);
}

TEST_CASE("a start goes on among nodes that know nothing of lives", "[broker_life]") {
    LivesShell mesh(3);
    mesh.store(0, 5);
    mesh.go_back_in_time();
    const std::uint64_t log = mesh.view(2, "t")->log;
    mesh.kill(2);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return mesh.is_settled(2) && mesh.in_sync(); }, 3'000));
    CHECK(mesh.view(2, "t")->log == log);
    mesh.store(2, 5);
}
