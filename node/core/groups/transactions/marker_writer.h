// Appends the markers that the coordinator orders to the partitions that this node leads, and acknowledges each once it
// is committed. An order that cannot be carried out is dropped, and the coordinator repeats it.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/groups/transactions/transaction_messages.h"
#include "node/core/replication/partition_directory.h"
#include "node/core/replication/replica_manager.h"
#include "node/core/requests/produce/abort_fence.h"

namespace sedge::node {

class MarkerWriter {
  public:
    // A marker that nobody waits for may wait this long for another write, so that its sync does not delay the first
    // batch of the next transaction.
    static constexpr std::uint64_t kLingerMs = 2;

    MarkerWriter(const CoreContext& context, PeerSender& peers, const WriteQueue& writes, LogAppender& appender,
                 const PartitionDirectory& directory, const ReplicaManager& replicas, AbortFence& abort_fence);

    // `from` is the coordinator's node, which may be this one.
    void on_orders(Now now, NodeId from, const std::vector<MarkerOrder>& orders);
    // Call both at the end of each loop iteration, before the write batch is submitted.
    void acknowledge_committed(Now now);
    void append_due(Now now);
    // The acknowledgements for this node's own coordinator.
    std::vector<MarkerAck> take_local_acks();
    bool has_local_acks() const { return !local_acks_.empty(); }
    std::uint64_t next_tick_ms() const { return due_ms_; }

  private:
    struct Queued {
        NodeId from;
        MarkerOrder order;
    };
    struct Appended {
        PartitionId partition;
        Epoch leader_epoch;
        Offset end;
        bool found_nothing = false;
        std::uint64_t until_ms = 0;
    };

    Partition* led_partition(const PartitionId& id);
    void note_abandoned(const MarkerOrder& order);
    void append(Now now, NodeId from, const MarkerOrder& order);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    PeerSender& peers_;
    const WriteQueue& writes_;
    LogAppender& appender_;
    const PartitionDirectory& directory_;
    const ReplicaManager& replicas_;
    AbortFence& abort_fence_;

    std::vector<Queued> queued_;
    std::uint64_t due_ms_ = UINT64_MAX;
    std::map<std::pair<NodeId, std::uint64_t>, Appended> appended_;  // by coordinator and ticket
    std::vector<MarkerAck> local_acks_;
};

}  // namespace sedge::node
