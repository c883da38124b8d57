// Chooses the nodes of new partitions, and of partitions that get more or fewer replicas.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/planning/mesh_layout.h"

namespace sedge::node {

// A snapshot of the mesh, so a copy may be used inside a register change. Each choice counts towards the later ones,
// which spreads a topic's partitions.
class NodeChooser {
  public:
    NodeChooser(const Membership& membership, const Catalogue& catalogue) : layout_(layout_of(membership, catalogue)) {}
    explicit NodeChooser(Layout layout) : layout_(std::move(layout)) {}

    // The replicas of a new partition, the preferred leader first. nullopt if too few nodes are eligible.
    std::optional<std::vector<std::string>> place(std::size_t replicas);
    // The target for a partition whose target is `current` and that is to have `replicas`; nullopt if too few nodes are
    // eligible. The order stays. The first to be dropped are the nodes that are dead or retiring, then those that
    // `in_sync` does not list, then those that share a rack; of the rest, the preferred leader is the last.
    std::optional<std::vector<std::string>> resize(const PartitionId& partition,
                                                   const std::vector<std::string>& current, std::size_t replicas,
                                                   const std::vector<std::string>& in_sync = {});

  private:
    std::size_t index_of(const PartitionId& partition);
    std::optional<std::vector<std::string>> fill(std::size_t partition, Layout::Replicas replicas, std::size_t wanted);

    Layout layout_;
    std::size_t last_found_ = 0;
};

}  // namespace sedge::node
