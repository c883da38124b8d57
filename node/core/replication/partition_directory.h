// Answers where a partition is stored and led, as far as this node knows.
#pragma once

#include <optional>
#include <string>

#include "node/core/cluster/cluster.h"
#include "node/core/log/catalogue.h"
#include "node/core/log/partition_register.h"

namespace sedge::node {

class PartitionDirectory {
  public:
    PartitionDirectory(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster)
        : options_(options), catalogue_(catalogue), cluster_(cluster) {}

    bool keeps_here(const Topic& topic, PartitionIndex index) const;
    // True if this node may append to the partition now.
    bool leads_here(const Topic& topic, PartitionIndex index) const;
    // True if consumers may read from this follower. All that it serves is committed, but a follower that is
    // partitioned from its leader would keep them waiting.
    bool follows_closely(Now now, const Partition& partition) const;
    // True if this node keeps a replica, and has not heard from a leader lately, or not at all since it started.
    bool has_lost_leader(Now now, const Partition& partition) const;
    // The leader may be dead.
    std::optional<NodeId> leader_of(const Topic& topic, PartitionIndex index) const;
    std::optional<PartitionRegister> chosen_register(const PartitionId& id) const;
    // Tells the operator what a partition without a leader waits for.
    std::string advice_without_leader(const Topic& topic, const Partition& partition) const;

  private:
    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
};

}  // namespace sedge::node
