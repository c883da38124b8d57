// The follower's side of replication (docs/design/replication.md): requests records from the leader, truncates what the
// leader's epoch history does not share, stores what it receives, and reports its durable end.
//
// Invariants: the follower appends only at its own end, only from the leader that its register names, and only after
// the epoch is durable. It copies records aside before it truncates them.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "node/core/journal/disk_reads.h"
#include "node/core/log/log_appender.h"
#include "node/core/replication/moves/incoming_copy.h"
#include "node/core/replication/replica_counters.h"
#include "node/core/replication/replica_listeners.h"
#include "node/core/replication/replica_outbox.h"
#include "node/core/replication/stream/catch_up.h"

namespace sedge::node {

class Follower final : private ReadOwner {
  public:
    Follower(const BrokerOptions& options, Catalogue& catalogue, Cluster& cluster, DiskReads& reads, WriteQueue& writes,
             LogAppender& appender, CatchUp& catch_up, ReplicaOutbox& outbox, const ReplicaListeners& listeners,
             ReplicaCounters& counters);

    // `leader` and `nonce` name the sender. Ignores a chunk that is not from the partition's current leader.
    void on_chunk(Now now, NodeId leader, std::uint64_t nonce, const Chunk& chunk,
                  const std::vector<SharedBytes>& frames);

    // --- For a partition that has a FollowerRole ---
    // Sends the leader a Follow.
    void request_records(Now now, Partition& partition);
    void on_log_durable(Now now, Partition& partition, Offset end);
    void review(Now now, Partition& partition);

  private:
    // A copy of records that are about to be truncated.
    struct SetAside {
        PartitionId partition;
        Epoch epoch;
        Offset from;
    };

    bool must_wait_for_refill(const Partition& partition) const;
    void report_progress(Now now, Partition& partition);
    bool on_history(Now now, Partition& partition, const Chunk& chunk, const std::vector<SharedBytes>& frames);
    bool rejoin(Now now, Partition& partition, const Chunk& chunk);
    bool is_set_aside(Partition& partition, Offset from);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    void begin_log(Now now, Partition& partition, const Chunk& chunk);
    void store_chunk(Now now, Partition& partition, const Chunk& chunk, const std::vector<SharedBytes>& frames);
    bool accept_mark(Now now, Partition& partition, const Chunk& chunk);
    bool store_frame(Now now, Topic& topic, Partition& partition, const SharedBytes& frame);
    bool store_tail(Now now, Topic& topic, Partition& partition, const SharedBytes& batch);
    bool declare_lost(Now now, Partition& partition, const BatchHeader& lost, ByteView bytes);
    void advance_high_watermark(Now now, Partition& partition);

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    Cluster& cluster_;
    DiskReads& disk_;
    WriteQueue& writes_;
    LogAppender& appender_;
    CatchUp& catch_up_;
    ReplicaOutbox& outbox_;
    const ReplicaListeners& listeners_;
    ReplicaCounters& counters_;
    IncomingCopies incoming_;
    std::map<std::uint64_t, SetAside> copies_;  // by read id
};

}  // namespace sedge::node
