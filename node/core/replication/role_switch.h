// Changes this node's role in a partition to the one that the chosen register gives it.
//
// Invariants: the epoch of a role never decreases, and the node does nothing in an epoch before the epoch is durable
// (docs/design/replication.md). If the disk has no capacity for the epoch, the node only steps down, and the next
// review tries again.
#pragma once

#include "node/core/log/log_appender.h"
#include "node/core/replication/leader/delayed_responses.h"

namespace sedge::node {

class RoleSwitch {
  public:
    RoleSwitch(const BrokerOptions& options, WriteQueue& writes, LogAppender& appender, DelayedResponses& delayed)
        : options_(options), writes_(writes), appender_(appender), delayed_(delayed) {}

    // False until the first segment of this incarnation is open.
    bool has_journal() const { return writes_.segment().is_open(); }
    // True if the disk has capacity for an epoch, in this segment or the next.
    bool can_store_epoch() const;
    void become_leader(Now now, const Topic& topic, Partition& partition);
    void become_follower(Now now, Partition& partition);
    // Ends the leadership, if there is one. Waiting clients get an error and retry at the next leader.
    void step_down(Now now, Partition& partition);

  private:
    void begin_epoch(Partition& partition);

    const BrokerOptions& options_;
    WriteQueue& writes_;
    LogAppender& appender_;
    DelayedResponses& delayed_;
};

}  // namespace sedge::node
