// Nodes whose disk is full or does not answer give way to others, and come back.
#include "tests/unit/core/support/three_nodes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct FillingNodes : ThreeNodes {
    // Larger records than a node's open segment has room for in the end.
    void fill(std::size_t records) {
        const std::string value(kLargeRecordBytes, 'x');
        for (std::size_t i = 0; i < records; ++i) {
            ErrorCode code = ErrorCode::not_leader;
            REQUIRE(until([&] { return (code = error(ask(0, plain_record("t", value)))) != ErrorCode::not_leader; }));
            REQUIRE(code == ErrorCode::ok);
            ++stored;
        }
    }
    std::uint64_t stored = 0;
};

}  // namespace

TEST_CASE("a leader with a full disk gives way, and leads again when there is room", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t first = *mesh.leader("t");
    mesh.set_full(first, true);
    mesh.fill(30);  // of which it has room for 17
    const std::size_t next = *mesh.leader("t");
    CHECK(next != first);
    CHECK(mesh.in_sync(2));
    CHECK(mesh.view(next, "t")->end == Offset{mesh.stored});
    const auto health = mesh.ask(next, ClusterHealthRequest{});
    const auto& problems = body_of<ClusterHealthResponse>(health).problems;
    CHECK(std::any_of(problems.begin(), problems.end(), [&](const HealthProblem& each) {
        return each.kind == "disk_full" && each.subject == mesh.node(first).name;
    }));

    mesh.set_full(first, false);
    CHECK(mesh.until([&] { return mesh.in_sync(3); }));
    CHECK(mesh.until([&] { return mesh.leader("t") == first; }, 60'000));
    CHECK(mesh.until([&] { return mesh.log(first, "t") == mesh.log(next, "t"); }));
    CHECK(mesh.view(first, "t")->high_watermark == Offset{mesh.stored});
}

TEST_CASE("a follower with a full disk leaves the ISR until there is room", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    const std::size_t full = (leader + 1) % 3;
    mesh.set_full(full, true);
    mesh.fill(30);
    CHECK(mesh.leader("t") == leader);
    CHECK(mesh.in_sync(2));
    mesh.pass(3'000);
    CHECK(mesh.in_sync(2));
    mesh.set_full(full, false);
    CHECK(mesh.until([&] { return mesh.in_sync(3); }));
    CHECK(mesh.log(full, "t") == mesh.log(leader, "t"));
}

TEST_CASE("where every disk is full the leader stays and says so", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    for (std::size_t i = 0; i < 3; ++i) mesh.set_full(i, true);
    const std::string value(kLargeRecordBytes, 'x');
    ErrorCode code = ErrorCode::ok;
    // Until it has heard that the others are full, too, it may want to give way.
    for (int i = 0; i < 300 && code != ErrorCode::disk_full; ++i) code = MeshShell::error(mesh.ask(0, plain_record("t", value)));
    CHECK(code == ErrorCode::disk_full);
    CHECK(mesh.leader("t") == leader);
    CHECK(mesh.in_sync(3));
    for (std::size_t i = 0; i < 3; ++i) mesh.set_full(i, false);
    mesh.fill(3);
}

TEST_CASE("a node whose disk was full says so no more, even if nothing with replicas is left there", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t first = *mesh.leader("t");
    const auto says_full = [&] {
        const auto health = mesh.ask((first + 1) % 3, ClusterHealthRequest{});
        const auto& problems = body_of<ClusterHealthResponse>(health).problems;
        return std::any_of(problems.begin(), problems.end(), [](const HealthProblem& each) { return each.kind == "disk_full"; });
    };
    mesh.set_full(first, true);
    mesh.fill(30);
    REQUIRE(mesh.until(says_full));
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
    mesh.pass(300);
    mesh.set_full(first, false);
    CHECK(mesh.until([&] { return !says_full(); }, 5'000));
}

TEST_CASE("a node whose disk stays full goes on voting", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t full = (*mesh.leader("t") + 1) % 3, dead = (full + 1) % 3, asked = (full + 2) % 3;
    mesh.set_full(full, true);
    mesh.fill(30);
    for (int i = 0; i < 100; ++i) {  // each costs it two votes
        REQUIRE(MeshShell::error(mesh.ask(asked, CreateTopicRequest{"u", 1, 1, {}})) == ErrorCode::ok);
        REQUIRE(MeshShell::error(mesh.ask(asked, DeleteTopicRequest{"u"})) == ErrorCode::ok);
    }
    mesh.kill(dead);
    CHECK(MeshShell::error(mesh.ask(asked, CreateTopicRequest{"u", 1, 1, {}})) == ErrorCode::ok);
}

TEST_CASE("a leader whose disk does not answer gives way", "[broker_give_way]") {
    FillingNodes mesh;
    mesh.fill(1);
    const std::size_t first = *mesh.leader("t");
    mesh.node(first).is_stalled = true;
    const auto held = mesh.send(first, plain_record("t", "waits"));
    CHECK(mesh.until([&] { return mesh.leader("t") && mesh.leader("t") != first; }, 5'000));
    CHECK(mesh.until([&] { return mesh.in_sync(2); }, 5'000));
    CHECK(MeshShell::error(mesh.ask((first + 1) % 3, plain_record("t", "goes on"))) == ErrorCode::ok);
    mesh.node(first).is_stalled = false;
    CHECK(mesh.until([&] { return mesh.in_sync(3); }));
    CHECK(mesh.take(held));
}

TEST_CASE("the preferred leader gets its partition back under steady load, without a pause", "[broker_give_way]") {
    FillingNodes mesh;
    const std::size_t preferred = *mesh.leader("t");
    mesh.kill(preferred);
    REQUIRE(mesh.until([&] { return mesh.leader("t") && mesh.in_sync(2); }));
    mesh.start(preferred);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }));

    std::vector<std::uint64_t> asked;
    std::uint64_t acknowledged_ms = mesh.now.monotonic_ms, longest_ms = 0;
    const auto ask_one = [&] {
        asked.push_back(mesh.send((preferred + 1) % 3, plain_record("t", "x")));
        std::erase_if(asked, [&](std::uint64_t id) {
            const auto answer = mesh.take(id);
            if (!answer) return false;
            const ErrorCode code = MeshShell::error(*answer);
            if (code != ErrorCode::not_leader) REQUIRE(code == ErrorCode::ok);  // whatever was stored stays
            if (code == ErrorCode::ok) longest_ms = std::max(longest_ms, mesh.now.monotonic_ms - std::exchange(acknowledged_ms, mesh.now.monotonic_ms));
            return true;
        });
    };
    const auto is_back = [&] {
        ask_one();
        return mesh.leader("t") == preferred;
    };
    CHECK(mesh.until(is_back, BrokerOptions{}.restore_leader_ms + 1'000));
    for (int i = 0; i < 1'000; ++i) {
        ask_one();
        mesh.step();
    }
    CHECK(mesh.leader("t") == preferred);
    CHECK(longest_ms <= 50);
}
