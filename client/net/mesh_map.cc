#include "client/net/mesh_map.h"

#include <algorithm>

#include "client/net/address_book.h"
#include "schema/limits.h"

namespace sedge {
namespace {

std::size_t shared_labels(const MeshMap::Node& node, const Labels& labels) {
    const auto differs = [&](const auto& label) { return std::find(node.labels.begin(), node.labels.end(), label) == node.labels.end(); };
    return static_cast<std::size_t>(std::find_if(labels.begin(), labels.end(), differs) - labels.begin());
}

}  // namespace

void MeshMap::learn(const MetadataResponse& metadata) {
    nodes_.clear();
    std::size_t voters = 0, down = 0, suspect = 0;
    for (const auto& node : metadata.nodes) {
        const bool is_down = node.state == "dead" || node.state == "left";
        voters += node.voter ? 1 : 0;
        down += node.voter && is_down ? 1 : 0;
        suspect += node.voter && node.state == "suspect" ? 1u : 0u;
        if (nodes_.size() == limits::kMaxNodes) break;
        nodes_.push_back({node.name, without_scheme(node.address), is_down, node.labels, node.state == "suspect"});
    }
    // A node that has restarted while it is cut off only suspects the others.
    sees_majority_ = voters == 0 || 2 * std::max(down, suspect) < voters;
    topics_.clear();
    partition_count_ = 0;
    missing_ = {metadata.unknown.begin(), metadata.unknown.end()};
    is_complete_ = missing_.empty();
    for (const auto& topic : metadata.topics) {
        if (!wanted_.contains(topic.name)) continue;
        auto& [id, partitions] = topics_[topic.name];
        id = topic.id;
        partition_count_ += topic.partitions.size();
        for (const auto& partition : topic.partitions) {
            auto& replicas = partitions.emplace_back();
            if (partition.leader) replicas.leader = place_of(*partition.leader);
            for (const auto& name : partition.replicas) {
                const auto place = place_of(name);
                const bool in_sync = std::find(partition.isr.begin(), partition.isr.end(), name) != partition.isr.end();
                if (in_sync && place != kNobody) replicas.in_sync.push_back(place);
            }
            is_complete_ = is_complete_ && partition.leader.has_value();
        }
    }
}

std::size_t MeshMap::place_of(std::string_view name) const {
    const auto found = std::find_if(nodes_.begin(), nodes_.end(), [&](const Node& node) { return node.name == name; });
    return found == nodes_.end() ? kNobody : static_cast<std::size_t>(found - nodes_.begin());
}

const MeshMap::Node* MeshMap::find(std::string_view name) const {
    const auto place = place_of(name);
    return place == kNobody ? nullptr : &nodes_[place];
}

const MeshMap::Replicas* MeshMap::replicas_of(std::string_view topic, PartitionIndex partition) const {
    const auto found = topics_.find(topic);
    return found == topics_.end() || partition.value >= found->second.partitions.size() ? nullptr : &found->second.partitions[partition.value];
}

TopicShape MeshMap::shape_of(std::string_view topic) const {
    const auto found = topics_.find(topic);
    if (found == topics_.end()) return {};
    return {found->second.id, static_cast<std::uint32_t>(found->second.partitions.size())};
}

const MeshMap::Node* MeshMap::leader(std::string_view topic, PartitionIndex partition) const {
    const auto* replicas = replicas_of(topic, partition);
    if (replicas == nullptr || replicas->leader == kNobody || nodes_[replicas->leader].is_down) return nullptr;
    return &nodes_[replicas->leader];
}

const MeshMap::Node* MeshMap::nearest(std::string_view topic, PartitionIndex partition, const Labels& labels) const {
    const auto* best = leader(topic, partition);
    const auto* replicas = replicas_of(topic, partition);
    if (replicas == nullptr) return best;
    auto shared = best == nullptr ? 0 : shared_labels(*best, labels);
    for (const auto place : replicas->in_sync) {
        const auto& node = nodes_[place];
        const auto count = node.is_down ? 0 : shared_labels(node, labels);
        if (count <= shared) continue;
        best = &node;
        shared = count;
    }
    return best;
}

}  // namespace sedge
