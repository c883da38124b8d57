// Sends a leader's records to its followers: from memory, or from the disk when CatchUp allows it. Advances each
// follower's progress, chooses its lane, and bounds the bytes in flight, for each partition and for each node.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/journal/disk_reads.h"
#include "node/core/replication/moves/move_throttle.h"
#include "node/core/replication/repair/damage_tracker.h"
#include "node/core/replication/replica_outbox.h"
#include "node/core/replication/stream/catch_up.h"
#include "node/core/replication/stream/stream_publisher.h"

namespace sedge::node {

class ReplicaStream final : private ReadOwner {
  public:
    ReplicaStream(const CoreContext& context, const Cluster& cluster, DiskReads& reads, CatchUp& catch_up,
                  MoveThrottle& throttle, ReplicaOutbox& outbox, StreamPublisher& publisher, DamageTracker& damage,
                  const ReplicaListeners& listeners, ReplicaCounters& counters);

    // The next run() sends the partition's followers what they lack.
    void queue(Partition& partition);
    // Runs beside the leader's own write, so that followers store the records while the leader does.
    void run(Now now);

    // --- For a partition that this node leads ---
    // Responds to a Follow with the leader epoch history. `lost`: batches of lost records below its next offset.
    void send_history(NodeId node, Partition& partition, FollowerProgress& progress, std::vector<SharedBytes> lost,
                      Buffer producers);
    // The same for a repeated request, without records.
    void repeat_history(NodeId node, Partition& partition, FollowerProgress& progress, Buffer producers);
    // Lets the copies of a move keep pace with the batch that was just appended.
    void on_produced(const Partition& partition);
    // Sends every follower a chunk without records, which carries the high watermark and the current round.
    void send_heartbeats(Partition& partition);
    void send_heartbeat(NodeId node, Partition& partition, FollowerProgress& progress);
    // The follower has stored everything below `end`.
    void on_acknowledged(Now now, NodeId node, const Partition& partition, FollowerProgress& progress, Offset end);
    void drop_follower(Now now, NodeId node, Partition& partition);

    // --- The periodic review: begin_review() once, then review() for each partition that this node leads ---
    void begin_review(Now now);
    // Forgets dead followers, resends what seems lost, and reports a new high watermark.
    void review(Now now, Partition& partition);

  private:
    // The bytes in flight to one node, over all partitions. Each review counts them anew, so the code that ends a
    // partition's stream need not correct them.
    struct Window {
        std::size_t bytes = 0;
        std::deque<PartitionId> waiting;
    };
    struct Read {
        CatchUp::Follower follower;
        Epoch epoch;
        Offset from;
    };
    struct Recipient {
        NodeId node;
        FollowerProgress* progress = nullptr;
        std::optional<std::uint64_t> rate = std::nullopt;  // of a move's copy
    };

    void resend_from_stream(NodeId node);
    void send_new_records(Now now, Partition& partition);
    bool prepare(Now now, const Partition& partition, const Recipient& recipient);
    std::optional<Recipient> recipient_for(const Partition& partition, NodeId node, FollowerProgress& progress) const;
    std::size_t allowance(Now now, const Partition& partition, const Recipient& recipient);
    void charge(Now now, const Partition& partition, const Recipient& recipient,
                const std::vector<SharedBytes>& frames);
    bool send_from_memory(Now now, std::span<const Recipient> recipients, Partition& partition, Offset until);
    void request_read(Now now, const Partition& partition, const Recipient& recipient);
    bool has_window(NodeId node, const Partition& partition, FollowerProgress& progress);
    void release_window(NodeId node, std::size_t bytes);
    bool begin_read(Now now, const CatchUp::Follower& follower);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    bool send_read(Now now, const Read& read, ReadResult& result);
    void send_chunk(NodeId node, Partition& partition, FollowerProgress& progress, Offset end,
                    std::vector<SharedBytes> frames);
    void send_shared(std::span<const Recipient> recipients, Partition& partition, Offset end,
                     std::vector<SharedBytes> frames, bool with_history = false, Buffer producers = {});

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    const Cluster& cluster_;
    DiskReads& disk_;
    CatchUp& catch_up_;
    MoveThrottle& throttle_;
    ReplicaOutbox& outbox_;
    StreamPublisher& publisher_;
    DamageTracker& damage_;
    const ReplicaListeners& listeners_;
    ReplicaCounters& counters_;
    std::vector<PartitionId> queued_;
    std::map<NodeId, Window> windows_;
    std::map<std::uint64_t, Read> reads_;  // by read id
    std::vector<Recipient> ready_;         // of send_new_records(), kept for its memory
    std::vector<NodeId> subscribers_;      // of send_shared(), likewise
};

}  // namespace sedge::node
