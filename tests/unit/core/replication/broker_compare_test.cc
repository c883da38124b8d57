// One disk loses its last writes, and no node can tell from what it remembers.
#include "tests/unit/core/support/restarted_mesh.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Stores 3 records, then 2 more that the disk of `liar` loses at a power cut of all nodes.
void lose_two_records(RestartedMesh& mesh, std::size_t liar) {
    mesh.store(3);
    const MeshShell::Disk older = mesh.copy_disk(liar);
    mesh.store(2);
    mesh.cut_power();
    mesh.put_back(liar, older);
}

// With two replicas: the node that keeps neither.
std::size_t bystander(std::size_t leader, std::size_t follower) { return 3 - leader - follower; }

class MeshWithoutNews : public RestartedMesh {
  public:
    MeshWithoutNews() : RestartedMesh(2) {}

    // Only `node` tells the others what was chosen, so it learns only the registers that it reads itself.
    void keep_news_from(std::size_t node) {
        on_wire = [id = NodeId{this->node(node).id}](const Buffer& header) {
            const PeerEnvelope envelope = decode_peer_envelope(header).value();
            return envelope.kind == PeerKind::register_news && envelope.from != id ? Buffer() : header;
        };
    }
};

}  // namespace

TEST_CASE("the more complete log leads after a power cut", "[broker_compare]") {
    RestartedMesh mesh(3);
    const std::size_t liar = GENERATE(0U, 1U, 2U);
    lose_two_records(mesh, liar);
    mesh.start(liar);
    mesh.pass(1'000);
    for (std::size_t i = 0; i < 3; ++i) {
        if (i != liar) mesh.start(i);
    }
    REQUIRE(mesh.until([&] { return mesh.is_in_sync() && mesh.log(liar, "t").size() == 5; }));
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.node(i).kept_aside.empty());
}

TEST_CASE("a restarted replica waits for another log of the ISR", "[broker_compare]") {
    RestartedMesh mesh(2);
    const std::size_t first = *mesh.leader("t");
    const std::size_t second = mesh.follower();
    const bool leader_lies = GENERATE(true, false);
    const std::size_t liar = leader_lies ? first : second;
    const std::size_t whole = leader_lies ? second : first;
    lose_two_records(mesh, liar);
    mesh.isr_wait_ms = 15'000;
    mesh.start(liar);
    mesh.start(bystander(first, second));
    mesh.pass(10'000);
    CHECK_FALSE(mesh.leader("t"));
    CHECK(mesh.reports(liar, "waiting_for_isr"));

    SECTION("that returns in time, and nothing is lost") {
        mesh.start(whole);
        REQUIRE(mesh.until([&] { return mesh.is_in_sync() && mesh.log(liar, "t").size() == 5; }));
        CHECK_FALSE(mesh.reports(liar, "waiting_for_isr"));
        CHECK(mesh.node(whole).kept_aside.empty());
    }
    SECTION("and leads alone afterwards; the late replica sets its records aside") {
        if (GENERATE(true, false)) {
            REQUIRE(MeshShell::error(mesh.ask(liar, RecoverTopicRequest{"t", {}, true, false})) == ErrorCode::ok);
            REQUIRE(mesh.until([&] { return mesh.leader("t") == liar; }, 1'000));
        }
        REQUIRE(mesh.until([&] { return mesh.leader("t") == liar; }));
        CHECK(mesh.reports(liar, "unclean_election"));
        mesh.start(whole);
        REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }));
        CHECK(mesh.node(whole).kept_aside.size() == 2);
        CHECK(mesh.node(whole).kept_committed);
        CHECK_FALSE(mesh.reports(liar, "unclean_election"));
    }
}

TEST_CASE("an older disk compares its log with a replica that was added since", "[broker_compare]") {
    MeshWithoutNews mesh;
    const std::size_t liar = *mesh.leader("t");
    const std::size_t dropped = mesh.follower();
    const std::size_t added = bystander(liar, dropped);
    mesh.store(3);
    const MeshShell::Disk older = mesh.copy_disk(liar);
    const MovePartitionRequest move{"t", {}, {mesh.node(liar).name, mesh.node(added).name}};
    REQUIRE(MeshShell::error(mesh.ask(liar, move)) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return !mesh.view(dropped, "t")->is_kept && mesh.is_in_sync(); }));
    mesh.store(2);
    mesh.cut_power();
    mesh.put_back(liar, older);
    mesh.isr_wait_ms = 5'000;
    mesh.keep_news_from(liar);
    mesh.start(liar);
    mesh.start(dropped);
    mesh.pass(2'000);
    mesh.start(added);
    REQUIRE(mesh.until([&] { return mesh.leader("t").has_value(); }));
    CHECK(mesh.log(*mesh.leader("t"), "t").size() == 5);
}

TEST_CASE("a restarted replica does not wait for a node that was replaced", "[broker_compare]") {
    RestartedMesh mesh(2);
    const std::size_t leader = *mesh.leader("t");
    const std::size_t follower = mesh.follower();
    mesh.store(3);
    mesh.cut_power();
    mesh.wipe(follower);
    mesh.start(leader);
    mesh.start(bystander(leader, follower));
    mesh.pass(3'000);
    mesh.start(follower);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync() && mesh.log(follower, "t").size() == 3; }));
    CHECK_FALSE(mesh.reports(leader, "unclean_election"));
}

TEST_CASE("a follower that has caught up since its restart takes over without waiting", "[broker_compare]") {
    RestartedMesh mesh(2);
    const std::size_t leader = *mesh.leader("t");
    const std::size_t follower = mesh.follower();
    mesh.store(3);
    mesh.kill(follower);
    mesh.start(follower);
    mesh.pass(3'000);
    REQUIRE(mesh.is_in_sync());
    mesh.kill(leader);
    REQUIRE(mesh.until([&] { return mesh.leader("t") == follower; }, 2'000));
    CHECK_FALSE(mesh.reports(follower, "unclean_election"));
}

TEST_CASE("records that were never committed raise no alarm when they are truncated", "[broker_compare]") {
    RestartedMesh mesh(3);
    const std::size_t leader = *mesh.leader("t");
    mesh.store(1);
    for (std::size_t i = 0; i < 3; ++i) mesh.cut.insert({leader, i});
    mesh.send(leader, plain_record("t", "alone"));
    mesh.pass(10);
    mesh.kill(leader);
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return mesh.leader("t").has_value(); }));
    mesh.store(1);
    mesh.start(leader);
    REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }));
    CHECK(mesh.node(leader).kept_aside.size() == 1);
    CHECK_FALSE(mesh.node(leader).kept_committed);
}

TEST_CASE("a restarted replica does not wait for a log that is damaged", "[broker_compare]") {
    RestartedMesh mesh(2);
    const std::size_t leader = *mesh.leader("t");
    const std::size_t follower = mesh.follower();
    mesh.store(3);
    mesh.cut_power();
    mesh.node(follower).has_lost_a_write = true;
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    REQUIRE(mesh.until([&] { return mesh.leader("t") == leader; }));
    CHECK_FALSE(mesh.reports(leader, "unclean_election"));
}
