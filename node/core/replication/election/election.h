// Decides what this node does for a partition, given the chosen register and the living members
// (docs/design/replication.md): lead, follow, propose itself as the first leader, or take over from a leader that is
// gone.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/replication/follower/log_comparer.h"
#include "node/core/replication/leader/leader.h"
#include "node/core/replication/role_switch.h"

namespace sedge::node {

class Election {
  public:
    Election(const BrokerOptions& options, const Lifecycle& lifecycle, const Cluster& cluster, RoleTimer& timer,
             PartitionProposer& proposer, const LeadershipTransfer& transfer, Leader& leader, LogComparer& comparer,
             RoleSwitch& roles, ReplicaCounters& counters);

    // May be called at any time. Does nothing before startup fencing has admitted this node.
    void review(Now now, const Topic& topic, Partition& partition);

  private:
    Epoch epoch_after_start(Epoch last) const;
    void catch_up_register(Now now, Partition& partition);
    void find_first_leader(Now now, const Topic& topic, Partition& partition);
    void restart_abandoned(Now now, const Topic& topic, Partition& partition, std::uint32_t abandoned_at);
    bool is_first_living_replica(const Topic& topic, const Partition& partition) const;
    std::vector<NodeId> earlier_candidates(const Topic& topic, const Partition& partition) const;
    bool is_any_electing(Now now, const std::vector<NodeId>& nodes, std::uint64_t within_ms) const;
    std::uint64_t stagger_ms(Now now, const Topic& topic, const Partition& partition) const;
    bool is_candidate(Now now, const Partition& partition) const;
    void try_take_over(Now now, const Topic& topic, Partition& partition);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Cluster& cluster_;
    RoleTimer& timer_;
    PartitionProposer& proposer_;
    const LeadershipTransfer& transfer_;
    Leader& leader_;
    LogComparer& comparer_;
    RoleSwitch& roles_;
    ReplicaCounters& counters_;
};

}  // namespace sedge::node
