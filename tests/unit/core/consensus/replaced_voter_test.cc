// A node whose disk was replaced shares its name with a dead predecessor, which gossip remembers for a day.
#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {
namespace {

bool have_all_a_vote(MeshShell& mesh, std::size_t asked) {
    const TestAnswer answer = mesh.ask(asked, ClusterInfoRequest{});
    const auto& info = std::get<ClusterInfoResponse>(answer.response.body);
    return info.next_voters.empty() && std::ranges::count(info.nodes, true, &NodeInfo::voter) == 3;
}

void wait_for_three_voters(MeshShell& mesh) {
    const auto all_vote = [&] {
        mesh.pass(100);
        return have_all_a_vote(mesh, 0) && have_all_a_vote(mesh, 1) && have_all_a_vote(mesh, 2);
    };
    REQUIRE(mesh.until(all_vote, 600));
}

}  // namespace

TEST_CASE("a partitioned voter keeps its vote although it has a dead namesake") {
    const auto replaced = GENERATE(range<std::size_t>(0, 3));
    MeshShell mesh(3);
    wait_for_three_voters(mesh);
    mesh.kill(replaced);
    mesh.wipe(replaced);
    mesh.start(replaced);
    wait_for_three_voters(mesh);

    const std::size_t other = (replaced + 1) % 3;
    for (std::size_t i = 0; i < 3; ++i) mesh.cut.insert({{replaced, i}, {i, replaced}});
    mesh.pass(10'000);
    const TestAnswer answer = mesh.ask(other, ClusterInfoRequest{});
    CHECK(std::get<ClusterInfoResponse>(answer.response.body).voters == 3);
}

}  // namespace sedge::node
