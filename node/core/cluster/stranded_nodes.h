// A node is stranded if broken paths keep it from a majority of the voters. It runs, but cannot even resign.
#pragma once

#include <set>

#include "node/core/cluster/cluster.h"

namespace sedge::node {

inline bool is_stranded(const Cluster& cluster, NodeId node) {
    if (cluster.broken_paths().all().empty()) return false;
    std::set<AcceptorId> reached;
    for (const Member& each : cluster.members()) {
        if (each.is_living() && !cluster.broken_paths().contains(node, each.id)) reached.insert(each.facts.acceptor);
    }
    return !cluster.registers().voters().is_quorum(reached);
}

// Whether this node takes over from the leader as if that were dead.
inline bool must_relieve(const Cluster& cluster, NodeId leader) {
    return is_stranded(cluster, leader) && !is_stranded(cluster, cluster.membership().self().id);
}

}  // namespace sedge::node
