// What a leader acknowledges, and refuses, when it cannot tell whether it still leads; and that every produce is answered in time.
#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/three_nodes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

ProduceRequest by_leader(std::string_view value) {
    ProduceRequest request = plain_record("t", value);
    request.acks = Acks::leader;
    return request;
}

struct CutNodes : ThreeNodes {
    void cut_off(std::size_t node) {
        for (std::size_t i = 0; i < 3; ++i) cut.insert({{node, i}, {i, node}});
    }
    // How long it takes until the request is answered.
    std::uint64_t time_of(std::uint64_t request, ErrorCode& code) {
        const std::uint64_t from_ms = now.monotonic_ms;
        std::optional<TestAnswer> answer;
        REQUIRE(until([&] { return (answer = take(request)).has_value(); }));
        code = error(*answer);
        return now.monotonic_ms - from_ms;
    }
};

}  // namespace

TEST_CASE("a leader that is cut off acknowledges nothing once another may lead", "[broker_lease]") {
    CutNodes mesh;
    const std::size_t old = *mesh.leader("t");
    REQUIRE(MeshShell::error(mesh.ask(old, by_leader("kept"))) == ErrorCode::ok);
    mesh.cut_off(old);
    CHECK(MeshShell::error(mesh.ask(old, by_leader("nobody else leads yet"))) == ErrorCode::ok);
    mesh.pass(mesh_limits::kLeaseMs);
    const auto stale = mesh.send(old, by_leader("lost"));
    REQUIRE(mesh.until([&] { return mesh.leader("t") != old; }));
    CHECK(mesh.view(old, "t")->leads);  // as far as it knows
    mesh.pass(1'000);
    CHECK(!mesh.take(stale));
    mesh.cut.clear();
    ErrorCode code{};
    mesh.time_of(stale, code);
    CHECK(code == ErrorCode::unconfirmed);
}

TEST_CASE("acks=leader is answered at once, also after a pause", "[broker_lease]") {
    CutNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    for (int i = 0; i < 5; ++i) {
        ErrorCode code{};
        CHECK(mesh.time_of(mesh.send(leader, by_leader("x")), code) <= 5);
        CHECK(code == ErrorCode::ok);
        mesh.pass(1'000);
    }
}

TEST_CASE("while a follower is silent the voters say who leads", "[broker_lease]") {
    CutNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    mesh.cut_off((leader + 1) % 3);
    mesh.pass(mesh_limits::kLeaseMs);
    ErrorCode code{};
    CHECK(mesh.time_of(mesh.send(leader, by_leader("x")), code) <= 250);
    CHECK(code == ErrorCode::ok);
    CHECK(mesh.in_sync(3));  // it counts on the silent one still
}

// Found by the simulator: --scenario rebalance --seed 20058.
TEST_CASE("what the voters said before a leader was paused proves nothing after it", "[broker_lease]") {
    bool was_asking = false;
    for (std::uint64_t asked_for_ms = mesh_limits::kLeaseMs / 2; asked_for_ms < mesh_limits::kLeaseMs; asked_for_ms += 2) {
        CutNodes mesh;
        const std::size_t old = *mesh.leader("t"), silent = (old + 1) % 3;
        mesh.cut = {{old, silent}, {silent, old}};  // so the voters are asked
        mesh.pass(mesh_limits::kLeaseMs);
        const auto request = mesh.send(old, by_leader("x"));
        mesh.pass(asked_for_ms);
        if (mesh.take(request)) break;
        was_asking = true;
        mesh.paused.insert(old);
        REQUIRE(mesh.until([&] { return mesh.leader("t") != old; }));
        mesh.paused.clear();
        mesh.pass(10);
        const auto answer = mesh.take(request);
        CHECK((!answer || MeshShell::error(*answer) != ErrorCode::ok));
    }
    CHECK(was_asking);
}

TEST_CASE("a produce that the replicas do not store is answered in time, and can be repeated", "[broker_lease]") {
    CutNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    for (std::size_t i = 0; i < 3; ++i) mesh.cut_off(i);  // nobody can change the ISR
    const Buffer batch = make_batch({"a", "b"}, {7});
    ErrorCode code{};
    const auto first = mesh.send(leader, batch_request("t"), batch);
    CHECK(mesh.time_of(first, code) <= mesh_limits::kConfirmWithinMs + 200);
    CHECK(code == ErrorCode::unconfirmed);
    const auto again = mesh.send(leader, batch_request("t"), batch);
    mesh.cut.clear();
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return (answer = mesh.take(again)).has_value(); }));
    while (MeshShell::error(*answer) != ErrorCode::ok) answer = mesh.ask(leader, batch_request("t"), batch);
    CHECK(mesh.view(*mesh.leader("t"), "t")->end == Offset{2});  // once, whoever leads now
}

TEST_CASE("a leader names the end of its log only while it knows that it leads", "[broker_lease]") {
    CutNodes mesh;
    const std::size_t old = *mesh.leader("t");
    const auto at = GENERATE(ListOffsetsRequest::At::end, ListOffsetsRequest::At::time);
    ListOffsetsRequest request{"t", {}, at, 1};
    ErrorCode code{};
    mesh.pass(3'000);  // the partition goes quiet
    CHECK(mesh.time_of(mesh.send(old, request), code) <= 5);
    CHECK(code == ErrorCode::ok);

    mesh.cut_off(old);
    REQUIRE(mesh.until([&] { return mesh.leader("t") != old; }));
    REQUIRE(MeshShell::error(mesh.ask(*mesh.leader("t"), plain_record("t", "new"))) == ErrorCode::ok);
    SECTION("while it is partitioned") { CHECK(MeshShell::error(mesh.ask(old, request)) == ErrorCode::not_leader); }
    SECTION("when it learns of its successor") {
        const auto waiting = mesh.send(old, request);
        mesh.cut.clear();
        mesh.time_of(waiting, code);
        CHECK(code == ErrorCode::not_leader);
    }
    SECTION("unless the reader accepts any replica") {
        request.any_replica = true;
        CHECK(body_of<ListOffsetsResponse>(mesh.ask(old, request)).offset == Offset{});
    }
}
