// A node gets a disk of when it was a partition's only replica, or a whole mesh gets its old disks.
#include "node/core/log/topic/placement.h"
#include "tests/unit/core/support/restarted_mesh.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Node a stores 3 records alone, its disk is copied, and it stores 3 more after a restart. Then b and c join.
struct GrownMesh : MeshShell {
    GrownMesh() : MeshShell(3, 1) {
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
        write(3, "early");
        backup = copy_disk(0);
        kill(0);
        start(0);
        write(3, "precious");
        start(1);
        start(2);
        pass(5'000);
    }

    void write(int records, std::string_view value) {
        for (int i = 0; i < records; ++i) REQUIRE(error(ask(0, plain_record("t", value))) == ErrorCode::ok);
    }
    bool is_on(const std::vector<std::string_view>& nodes) {
        const auto leading = leader("t");
        return leading && view(*leading, "t")->isr.size() == nodes.size() &&
               !is_moving(broker(0).catalogue().find("t")->description, {}) && view(0, "t")->placement > 0;
    }
    void move(const std::vector<std::string_view>& to) {
        REQUIRE(error(ask(0, MovePartitionRequest{"t", {}, to, 0})) == ErrorCode::ok);
        REQUIRE(until([&] { return is_on(to); }));
    }
    // Each of the node's `starts` accepts 2 records before it reaches its peers.
    void restore(int starts) {
        cut = {{0, 1}, {0, 2}, {1, 0}, {2, 0}};
        kill(0);
        put_back(0, backup);
        start(0);
        for (int i = 0; i < starts; ++i) {
            write(2, "new");
            kill(0);
            start(0);
        }
        pass(2'000);
        cut.clear();
    }

    void lose_updates_of_registers(bool loses_them) {
        on_wire = [loses_them](const Buffer& header) {
            const bool is_update = decode_peer_envelope(header).value().kind == PeerKind::register_news;
            return loses_them && is_update ? Buffer() : header;
        };
    }

    Disk backup;
};

}  // namespace

TEST_CASE("a restored first replica sets aside exactly what it accepted alone") {
    GrownMesh mesh;
    mesh.move({"a", "b", "c"});
    mesh.write(GENERATE(0, 2), "late");
    const auto before = mesh.log(1, "t");
    const int starts = GENERATE(0, 1, 5);
    mesh.restore(starts);
    REQUIRE(mesh.until([&] { return mesh.is_on({"a", "b", "c"}); }, 60'000));
    for (std::size_t i = 0; i < 3; ++i) CHECK(mesh.log(i, "t") == before);
    CHECK(mesh.node(0).kept_aside.size() == static_cast<std::size_t>(2 * starts));
    CHECK(mesh.node(0).kept_committed == (starts > 0));
}

TEST_CASE("a restored node sets its log aside if the partition has moved away") {
    GrownMesh mesh;
    mesh.move({"b", "c"});
    CHECK(mesh.node(0).kept_aside.empty());
    mesh.restore(1);
    REQUIRE(mesh.until([&] { return mesh.is_on({"b", "c"}) && !mesh.view(0, "t")->is_kept; }, 60'000));
    CHECK(mesh.node(0).kept_aside.size() == 5);
    CHECK(mesh.node(0).kept_committed);
    mesh.pass(5'000);
    CHECK(mesh.runs(0));
    mesh.write(1, "forwarded");
}

TEST_CASE("a restored node's records are set aside although the leader's log begins behind them") {
    GrownMesh mesh;
    mesh.move({"a", "b", "c"});
    REQUIRE(MeshShell::error(mesh.ask(0, PurgeRequest{"t"})) == ErrorCode::ok);
    mesh.restore(1);
    REQUIRE(mesh.until([&] { return mesh.is_on({"a", "b", "c"}); }, 60'000));
    CHECK(mesh.node(0).kept_aside.size() == 5);
}

TEST_CASE("a restored founder goes on although it has begun to add voters") {
    GrownMesh mesh;
    mesh.move({"a", "b", "c"});
    mesh.restore(1);
    mesh.lose_updates_of_registers(true);
    mesh.pass(10'000);
    mesh.lose_updates_of_registers(false);
    CHECK(mesh.until([&] { return !mesh.runs(0) || mesh.is_on({"a", "b", "c"}); }, 60'000));
    CHECK(mesh.node(0).last_words.empty());
}

TEST_CASE("a mesh that is restored twice does not lead in the same epoch twice") {
    RestartedMesh mesh(3);
    mesh.store(1);
    const std::vector disks{mesh.copy_disk(0), mesh.copy_disk(1), mesh.copy_disk(2)};
    std::set<Epoch> epochs;
    for (int restore = 0; restore < 3; ++restore) {
        mesh.cut_power();
        for (std::size_t i = 0; i < 3; ++i) mesh.put_back(i, disks[i]);
        for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
        REQUIRE(mesh.until([&] { return mesh.is_in_sync(); }));
        epochs.insert(mesh.view(*mesh.leader("t"), "t")->epoch);
    }
    CHECK(epochs.size() == 3);
}

TEST_CASE("a register that is behind a replica's epoch catches up") {
    const PartitionRegister known{Epoch{4}, NodeId{1}, 77, false, {{NodeId{1}, LogId{10}}}};
    CHECK_FALSE(catch_up_epoch(known, Epoch{4}, Epoch{9}));
    const auto raised = catch_up_epoch(known, Epoch{5}, Epoch{9});
    REQUIRE(raised);
    CHECK_FALSE(raised->resigned);  // a successor must still wait for the leader's lease
    const auto again = take_over(*raised, known.isr.front(), 77, [](NodeId) { return false; });
    REQUIRE(again);
    CHECK(again->epoch == Epoch{10});
}
