// Takes the moves of the partitions that this node leads through their steps (docs/design/moves.md): waits for the
// copies, hands the partition to a node of the target, switches the ISR, and drops the old replicas from the topic's
// register.
//
// Every step follows from the two registers alone, so any later leader continues where this one stopped.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/core/replication/leader/leadership_transfer.h"
#include "node/core/replication/moves/move_rules.h"
#include "node/core/replication/moves/move_throttle.h"
#include "node/core/replication/replica_listeners.h"
#include "schema/operations.h"

namespace sedge::node {

class MoveDriver {
  public:
    // A move that has made no progress for this long, and does not wait for its turn, is a health problem.
    static constexpr std::uint64_t kStuckMs = 30'000;

    MoveDriver(const BrokerOptions& options, const Catalogue& catalogue, Cluster& cluster, PartitionProposer& proposer,
               LeadershipTransfer& transfer, const MoveThrottle& throttle, const ReplicaListeners& listeners,
               ReplicaCounters& counters);

    // The periodic review: review() for each partition that this node leads, then end_review() once.
    void review(Now now, const Topic& topic, Partition& partition);
    void end_review(Now now);

    // For a moving partition that this node leads.
    MoveInfo describe(Now now, const Topic& topic, const Partition& partition) const;
    void add_problems(Now now, std::vector<HealthProblem>& all) const;

  private:
    // What one partition needs of its topic's register.
    struct TopicEdit {
        PartitionIndex partition;
        std::uint32_t switched_at = 0;
        std::vector<std::string> in_sync;
    };

    std::vector<std::string> awaited(Now now, const Topic& topic, const Partition& partition) const;
    const FollowerProgress* progress_of(const Partition& partition, const std::string& node) const;
    bool waits_for_throttle(const Partition& partition, const std::string& node) const;
    std::string obstacle(Now now, const Partition& partition, const std::string& node) const;
    void note_progress(Now now, Partition& partition, const std::vector<std::string>& nodes) const;
    bool keeps_intact_copy(Now now, Partition& partition, const PartitionPlacement& move);
    void switch_isr(Now now, Partition& partition, const PartitionPlacement& move);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    PartitionProposer& proposer_;
    LeadershipTransfer& transfer_;
    const MoveThrottle& throttle_;
    const ReplicaListeners& listeners_;
    ReplicaCounters& counters_;
    std::map<TopicId, std::vector<TopicEdit>> edits_;  // of this review
    std::set<TopicId> changing_;                       // one change of a topic's register at a time
};

// The move as any node can tell it, without its progress.
MoveInfo outline_of_move(const TopicDescription& topic, PartitionIndex partition);

}  // namespace sedge::node
