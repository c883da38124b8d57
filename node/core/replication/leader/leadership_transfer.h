// Moves leadership away from a living leader (docs/design/replication.md): back to the preferred leader, away from a
// disk that is full or stalled, from a broken path, and from a node that shuts down.
//
// The leader first stops taking records, so that its successors get all that it has, and then resigns. A node that
// cannot store advertises that. It leaves the ISRs that it follows, and later returns like any replica that was behind.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/journal/write_queue.h"
#include "node/core/log/replica_role.h"
#include "node/core/replication/partition_proposer.h"
#include "node/core/replication/replica_counters.h"

namespace sedge::node {

class LeadershipTransfer {
  public:
    LeadershipTransfer(const BrokerOptions& options, const Lifecycle& lifecycle, const Catalogue& catalogue,
                       Cluster& cluster, const WriteQueue& writes, PartitionProposer& proposer,
                       ReplicaCounters& counters);

    // Updates Cluster::can_store() for this node.
    void check_disk(Now now);
    void add_disk_problems(std::vector<HealthProblem>& all) const;
    // True if the ISR has another living replica whose node can store.
    bool has_successor(Now now, const PartitionRegister& chosen) const;
    // True if one of those reaches more nodes than this one.
    bool has_better_connected(Now now, const PartitionRegister& chosen) const;

    // --- For a partition that this node leads ---
    bool takes_records(Now now, const LeaderRole& leader) const;
    // Begins, continues or cancels a transfer.
    void review(Now now, Partition& partition);
    // Begins a transfer to the preferred leader some time after a failover, so that leaders stay spread.
    void restore_preferred(Now now, const Topic& topic, Partition& partition);
    // Begins a transfer because the partition moves away from this node.
    void give_way(Now now, Partition& partition);
    // A follower has acknowledged records. A transfer that waited for them goes on at once, because clients wait.
    void on_progress(Now now, Partition& partition);
    // The partition's turn to propose has come; see PartitionProposer::admit().
    void on_turn(Now now, Partition& partition);
    // Resigns at once. Any replica of the ISR may take over.
    void resign(Now now, Partition& partition);

    // --- Shutdown ---
    void begin_shutdown(Now now) { shutdown_began_ms_ = now.monotonic_ms; }
    // True once this node leads nothing that another could lead, or has waited long enough for that.
    bool resign_all(Now now);

  private:
    bool is_successor(Now now, const Replica& replica) const;
    bool successors_have_all(Now now, const Partition& partition) const;
    const Member* ready_preferred_leader(const Topic& topic, const Partition& partition) const;
    void resign_when_drained(Now now, Partition& partition);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    const WriteQueue& writes_;
    PartitionProposer& proposer_;
    ReplicaCounters& counters_;
    std::uint64_t shutdown_began_ms_ = 0;
};

}  // namespace sedge::node
