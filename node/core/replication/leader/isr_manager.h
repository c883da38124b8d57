// Proposes the changes of a leader's ISR, one at a time: removes a replica that is dead, lags or cannot store, and adds
// one that has caught up.
#pragma once

#include <optional>

#include "node/core/log/replica_role.h"
#include "node/core/replication/partition_proposer.h"
#include "node/core/replication/replica_counters.h"

namespace sedge::node {

class IsrManager {
  public:
    IsrManager(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster,
               PartitionProposer& proposer, ReplicaCounters& counters)
        : options_(options), catalogue_(catalogue), cluster_(cluster), proposer_(proposer), counters_(counters) {}

    // Does nothing unless this node leads the partition. May erase a follower's cursor.
    void review(Now now, Partition& partition);

  private:
    std::optional<Replica> replica_to_remove(Now now, const LeaderRole& leader) const;
    std::uint64_t max_lag_ms(const PartitionRegister& chosen) const;
    bool may_join(const TopicDescription& topic, const Partition& partition, NodeId node) const;
    void shrink(Now now, Partition& partition, Replica replica);
    void expand(Now now, Partition& partition, Replica replica);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    PartitionProposer& proposer_;
    ReplicaCounters& counters_;
};

}  // namespace sedge::node
