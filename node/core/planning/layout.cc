#include "node/core/planning/layout.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace sedge::node {

std::size_t Layout::add_node(Node node) {
    const auto neighbour = node.rack.empty() ? nodes_.end() : std::ranges::find(nodes_, node.rack, &Node::rack);
    racks_.push_back(static_cast<std::size_t>(neighbour - nodes_.begin()));
    nodes_.push_back(std::move(node));
    loads_.emplace_back();
    return nodes_.size() - 1;
}

std::size_t Layout::add_partition(Part partition) {
    originals_.push_back(std::exchange(partition.replicas, {}));
    partitions_.push_back(std::move(partition));
    assign(partitions_.size() - 1, originals_.back());
    return partitions_.size() - 1;
}

void Layout::assign(std::size_t partition, Replicas replicas) {
    Part& part = partitions_[partition];
    for (const std::size_t node : part.replicas) {
        loads_[node].bytes -= part.bytes;
        --loads_[node].replicas;
    }
    if (!part.replicas.empty()) --loads_[part.replicas.front()].leaders;
    part.replicas = std::move(replicas);
    for (const std::size_t node : part.replicas) {
        loads_[node].bytes += part.bytes;
        ++loads_[node].replicas;
    }
    if (!part.replicas.empty()) ++loads_[part.replicas.front()].leaders;
}

std::optional<std::size_t> Layout::find_node(std::string_view name) const {
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
        if (nodes_[node].name == name) return node;
    }
    return std::nullopt;
}

std::vector<std::string> Layout::names_of(const Replicas& replicas) const {
    std::vector<std::string> names;
    names.reserve(replicas.size());
    for (const std::size_t node : replicas) names.push_back(nodes_[node].name);
    return names;
}

std::vector<std::size_t> Layout::changed() const {
    std::vector<std::size_t> out;
    for (std::size_t partition = 0; partition < partitions_.size(); ++partition) {
        if (partitions_[partition].replicas != originals_[partition]) out.push_back(partition);
    }
    return out;
}

bool Layout::is_movable(std::size_t partition) const {
    const Part& part = partitions_[partition];
    return !part.is_moving &&
           std::ranges::all_of(part.replicas, [this](std::size_t node) { return nodes_[node].is_staying; });
}

bool Layout::can_take(std::size_t node, std::uint64_t bytes) const {
    return nodes_[node].is_eligible() &&
           loads_[node].bytes + bytes <= nodes_[node].capacity_bytes / 100 * kMaxFillPercent;
}

bool Layout::shares_rack(std::size_t node, const Replicas& replicas, std::size_t except) const {
    for (const std::size_t other : replicas) {
        if (other != except && racks_[other] == racks_[node]) return true;
    }
    return false;
}

std::optional<std::size_t> Layout::best_node(const Replicas& replicas, std::uint64_t bytes,
                                             std::size_t replaced) const {
    const bool will_lead = replicas.empty() || replicas.front() == replaced;
    const auto rank = [&](std::size_t node) {
        const Load& has = loads_[node];
        return std::tuple(shares_rack(node, replicas, replaced), bytes < kNegligibleBytes ? 0 : has.bytes,
                          replicas.empty() ? has.leaders : 0, has.replicas, will_lead ? has.leaders : 0);
    };
    std::optional<std::size_t> best;
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
        if (!can_take(node, bytes) || std::ranges::count(replicas, node) > 0) continue;
        if (!best || rank(node) < rank(*best)) best = node;
    }
    return best;
}

}  // namespace sedge::node
