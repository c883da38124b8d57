// The leader's side of replication (docs/design/replication.md): admits records, accepts followers, and advances the
// high watermark by their progress. Every call is for a partition that has a LeaderRole.
#pragma once

#include <cstddef>

#include "node/core/log/log_appender.h"
#include "node/core/replication/leader/delayed_responses.h"
#include "node/core/replication/leader/isr_manager.h"

namespace sedge::node {

class Leader {
  public:
    Leader(const BrokerOptions& options, const Cluster& cluster, LogAppender& appender, LeadershipTransfer& transfer,
           ReplicaStream& stream, DelayedResponses& delayed, IsrManager& isr, const ReplicaListeners& listeners);

    // Checks whether the partition may take records now.
    Status admit(Now now, const Topic& topic, const Partition& partition, Acks acks) const;

    // `follow` is of the current epoch, which is durable. `nonce`: of the follower's incarnation.
    void on_follow(Now now, Partition& partition, NodeId from, std::uint64_t nonce, const Follow& follow);
    void on_progress(Now now, Partition& partition, NodeId from, const Progress& progress);
    // Acts on a new durable end of the leader's own log.
    void on_own_progress(Now now, Partition& partition);
    // Acts on the chosen value of the register, in the current epoch.
    void on_chosen(Now now, Partition& partition, const PartitionRegister& chosen);

    // The periodic review: begin_review() once, then review() for each partition that this node leads.
    void begin_review(Now now);
    void review(Now now, Partition& partition);

  private:
    bool cannot_commit(Now now, const Partition& partition) const;
    Buffer producers_for(const Partition& partition, const Follow& follow, Offset common) const;
    void advance_high_watermark(Now now, Partition& partition);

    const BrokerOptions& options_;
    const Cluster& cluster_;
    LogAppender& appender_;
    LeadershipTransfer& transfer_;
    ReplicaStream& stream_;
    DelayedResponses& delayed_;
    IsrManager& isr_;
    const ReplicaListeners& listeners_;
    // Both as of the last review.
    std::size_t uncommitted_batches_ = 0;  // over the partitions that cannot commit
    bool lacks_majority_ = false;
};

}  // namespace sedge::node
