// A restarted replica that has won a leader epoch compares its log with the rest of the ISR before it serves.
// LogComparison makes the decision; this class gathers the evidence and carries the decision out.
//
// The evidence is the followers' ordinary Follow messages, which wait in ReplicaRole::early_follows(). Nodes of every
// version send them.
#pragma once

#include <vector>

#include "node/core/base/part.h"
#include "node/core/log/replica_role.h"
#include "node/core/replication/election/recover_messages.h"
#include "node/core/replication/partition_proposer.h"
#include "node/core/replication/replica_counters.h"

namespace sedge::node {

class LogComparer final : public ProblemSource {
  public:
    LogComparer(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster, PeerSender& peers,
                PartitionProposer& proposer, ReplicaCounters& counters);

    // Requires is_comparing_logs(). True if this node may lead now.
    bool compare(Now now, const Topic& topic, Partition& partition);
    // A replica has reported the state of its log. True if the comparison must be repeated without that replica.
    bool on_log_state(Now now, Partition& partition, NodeId from, const LogState& state);
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    IsrWitness witness_of(Now now, const Topic& topic, const Partition& partition, const Replica& replica) const;
    void lead_unclean(Now now, Partition& partition);
    void add_problems_of(Now now, const std::string& topic, const Partition& partition,
                         std::vector<HealthProblem>& all) const;

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    PeerSender& peers_;
    PartitionProposer& proposer_;
    ReplicaCounters& counters_;
};

}  // namespace sedge::node
