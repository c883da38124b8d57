// Tracks the records of replicated logs that fail verification on this disk, and decides what a leader does about them
// (docs/design/replication.md).
//
// While another log may have the records, nothing is lost: LogRepair copies them from there. If this disk cannot store
// the copy, an in-sync replica takes over and this log is refilled. A replica that is away is waited for. If no living
// replica has the records, followers stop at that offset, consumers get an error, and every node's health reports it.
//
// Invariant: only an operator decides that records are lost, once, and for all replicas. `sedge topic recover` makes
// the leader begin an epoch (unclean_recovery.h), whose first write declares the loss. A replica that follows in this
// or a later epoch declares the same loss before it counts as in sync, even if its disk has the records. No two logs
// therefore ever differ in what can be read.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/core/log/replica_log.h"
#include "node/core/replication/leader/leadership_transfer.h"
#include "node/core/replication/replica_listeners.h"

namespace sedge::node {

class DamageTracker {
  public:
    DamageTracker(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster,
                  LeadershipTransfer& transfer, const ReplicaListeners& listeners);

    // Adds the whole batches in [from, to) to ReplicaLog::damage.
    void note(Now now, Partition& partition, Offset from, Offset to);
    // A leader that cannot repair its damage in place resigns, if a successor is there.
    void resign_if_damaged(Now now, Partition& partition);
    // Returns the error for a fetch whose read at `offset` failed verification.
    Status on_damaged_fetch(Now now, Partition& partition, Offset offset);
    // Reviews the damage of a partition that this node leads, and adds its part of kDamageLabel to `label`.
    void review(Now now, const Topic& topic, Partition& partition, std::string& label);
    // Reports the damage that the labels of all members list.
    void add_problems(std::vector<HealthProblem>& all) const;

  private:
    bool has_living_copy(Now now, const LeaderRole& leader, const ReplicaLog::Damage& damage) const;
    bool may_get_copy(Now now, const Partition& partition, const ReplicaLog::Damage& damage) const;
    void add_problem(const Member& leader, std::string_view place, std::vector<HealthProblem>& all) const;
    std::string advice(const Topic& topic, PartitionIndex partition, std::string_view offsets,
                       std::string_view leader) const;

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    LeadershipTransfer& transfer_;
    const ReplicaListeners& listeners_;
};

}  // namespace sedge::node
