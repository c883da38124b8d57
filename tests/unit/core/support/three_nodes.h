// Three nodes that vote, with a topic "t" of three replicas, all in sync.
#pragma once

#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {

struct ThreeNodes : MeshShell {
    ThreeNodes() : MeshShell(3) {
        REQUIRE(until([&] { return voters() == 3; }));
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "2"}}})) == ErrorCode::ok);
        REQUIRE(until([&] { return in_sync(3); }));
    }
    std::size_t voters() {
        const auto answer = ask(0, ClusterInfoRequest{});
        const auto& nodes = body_of<ClusterInfoResponse>(answer).nodes;
        return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), [](const NodeInfo& node) { return node.voter; }));
    }
    bool in_sync(std::size_t replicas) { return leader("t") && view(*leader("t"), "t")->isr.size() == replicas; }
};

}  // namespace sedge::node
