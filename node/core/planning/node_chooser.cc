#include "node/core/planning/node_chooser.h"

#include <algorithm>
#include <tuple>

namespace sedge::node {

std::optional<std::vector<std::string>> NodeChooser::place(std::size_t replicas) {
    return fill(layout_.add_partition({{}, {}}), {}, replicas);
}

std::optional<std::vector<std::string>> NodeChooser::resize(const PartitionId& partition,
                                                            const std::vector<std::string>& current,
                                                            std::size_t replicas,
                                                            const std::vector<std::string>& in_sync) {
    Layout::Replicas nodes;
    for (const std::string& name : current) {
        const auto known = layout_.find_node(name);
        nodes.push_back(known ? *known : layout_.add_node({.name = name, .is_staying = false}));
    }
    const auto dispensability = [&](std::size_t node) {
        const Layout::Node& facts = layout_.nodes()[node];
        return std::tuple(!facts.is_staying, std::ranges::count(in_sync, facts.name) == 0, facts.is_full,
                          node != nodes.front() && layout_.shares_rack(node, nodes, node), node != nodes.front(),
                          layout_.load(node).replicas);
    };
    while (nodes.size() > replicas) nodes.erase(std::ranges::max_element(nodes, {}, dispensability));
    return fill(index_of(partition), std::move(nodes), replicas);
}

// Callers go through a topic's partitions in order, so the search begins where the last one ended.
std::size_t NodeChooser::index_of(const PartitionId& partition) {
    const std::size_t count = layout_.partitions().size();
    for (std::size_t step = 0; step < count; ++step) {
        const std::size_t index = (last_found_ + step) % count;
        if (layout_.partitions()[index].id == partition) return last_found_ = index;
    }
    return layout_.add_partition({partition, {}});
}

std::optional<std::vector<std::string>> NodeChooser::fill(std::size_t partition, Layout::Replicas replicas,
                                                          std::size_t wanted) {
    while (replicas.size() < wanted) {
        // Only the sizes of this node's own replicas are known here, so the choice goes by the number of replicas.
        const auto node = layout_.best_node(replicas, 0);
        if (!node) return std::nullopt;
        replicas.push_back(*node);
    }
    layout_.assign(partition, replicas);
    return layout_.names_of(replicas);
}

}  // namespace sedge::node
