// A recovery reuses no offset that the group coordinator has heard of.
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

TEST_CASE("a recovery goes on behind a group's offset that no replica has heard of", "[broker_recover]") {
    MeshShell mesh(5);
    const auto is_ok = [&](std::size_t node, const auto& request) {
        return MeshShell::error(mesh.ask(node, request)) == ErrorCode::ok;
    };
    const auto commit = [&](std::size_t node, std::string_view group, std::uint64_t offset) {
        REQUIRE(
            mesh.until([&] { return is_ok(node, CommitOffsetsRequest{group, "", 0, {{"t", {}, Offset{offset}}}}); }));
    };
    REQUIRE(mesh.until([&] { return body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).voters >= 3; }));
    REQUIRE(is_ok(0, CreateTopicRequest{"t", 1, 2, {{"min_insync", "1"}}}));
    REQUIRE(mesh.until([&] { return mesh.leader("t") && mesh.view(*mesh.leader("t"), "t")->isr.size() == 2; }));
    const std::size_t leader = mesh.leader("t").value_or(0);
    REQUIRE(is_ok(leader, plain_record("t", "kept")));
    std::size_t stale = 0;
    while (stale == leader || mesh.log(stale, "t").empty()) ++stale;
    commit(leader, "wild", std::uint64_t{1} << 40U);

    mesh.kill(stale);
    mesh.pass(10'000);
    for (int i = 0; i < 3; ++i) REQUIRE(is_ok(leader, plain_record("t", "lost")));
    commit(leader, "g", 4);
    mesh.kill(leader);
    mesh.start(stale);
    mesh.pass(15'000);

    const auto asked = (leader + GENERATE(range(1U, 5U))) % 5;
    const auto answer = mesh.ask(asked, RecoverTopicRequest{"t", std::nullopt, true});
    const auto& recovered = body_of<RecoverTopicResponse>(answer).partitions;
    REQUIRE(recovered.size() == 1);
    CHECK(recovered[0].lost_from == Offset{1});
    CHECK(recovered[0].lost_to == Offset{4});
    REQUIRE(mesh.until([&] { return mesh.leader("t") == stale; }));
    CHECK(body_of<ProduceResponse>(mesh.ask(stale, plain_record("t", "new"))).offset == Offset{4});
}
