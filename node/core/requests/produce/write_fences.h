// Serves the requests that carry a StampedFence, for the partitions that this node leads. See log/write_fence.h.
//
// A refusal and a sealed end are final: no later leader has a batch that this one has not. So both wait until every
// replica in sync has followed this leader.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/base/core_context.h"
#include "node/core/log/log_appender.h"
#include "node/core/log/write_fence.h"
#include "node/core/peer/responder.h"
#include "node/core/replication/replica_manager.h"

namespace sedge::node {

class WriteFences {
  public:
    WriteFences(const CoreContext& context, Responder& responder, const LogAppender& appender, ReplicaManager& replicas)
        : options_(context.options),
          catalogue_(context.catalogue),
          random_(context.random),
          responder_(responder),
          appender_(appender),
          replicas_(replicas) {}

    // For a batch that is no duplicate. If it returns false, the request has got its error: `fenced` with the term, or
    // `condition_failed` with the floor.
    bool admit(const ConnectionId& from, std::uint64_t correlation_id, Partition& partition);
    // A list_offsets with a fence seals the partition: it raises the floor, and gets a committed end behind which no
    // batch from below the floor lies.
    void on_seal(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ListOffsetsRequest& request);

  private:
    WriteFence& fence_of(Partition& partition);
    Status check_followed(const Partition& partition) const;

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    Random& random_;
    Responder& responder_;
    const LogAppender& appender_;
    ReplicaManager& replicas_;
};

}  // namespace sedge::node
