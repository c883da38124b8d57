// Replicates the partitions that this node keeps together with other nodes (docs/design/replication.md). This class is
// the only entry to replication: it owns the parts below, routes events to them, and fixes the order in which they run.
//
// The state of one partition is its ReplicaRole. The parts hold only what spans partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/replication/election/election.h"
#include "node/core/replication/election/unclean_recovery.h"
#include "node/core/replication/follower/follower.h"
#include "node/core/replication/leader/delayed_responses.h"
#include "node/core/replication/leader/leader.h"
#include "node/core/replication/moves/move_driver.h"
#include "node/core/replication/repair/damage_tracker.h"
#include "node/core/replication/replica_heartbeats.h"
#include "node/core/startup/startup_fencing.h"

namespace sedge::node {

class ReplicaManager final : public AppendListener,
                             public AdmissionListener,
                             public Part,
                             public ProblemSource,
                             private ProposalListener {
  public:
    ReplicaManager(const CoreContext& context, Cluster& cluster, PeerSender& peers, Responder& responder,
                   DiskReads& reads, WriteQueue& writes, LogAppender& appender, DiskHistory& disks,
                   UncleanRecovery& recovery, StreamPublisher& publisher);
    // Required before the first event.
    void connect(const ReplicaListeners& listeners) { listeners_ = listeners; }

    // --- Topics ---
    // Sets Topic::is_local, and gives the replicated partitions that this node keeps their logs and roles. The caller
    // has ensured capacity for one entry of 8 bytes for each partition.
    void add_topic(Topic& topic);
    // Also drops the logs of `dropped`, which have moved away. The caller has ensured capacity for one such entry for
    // each partition that this node gains, converts or drops.
    void on_topic_altered(Now now, Topic& topic, const std::vector<PartitionIndex>& dropped);
    // Rejects the delayed responses of a partition whose topic is about to be deleted.
    void remove_partition(Partition& partition);
    // Applies an update of a partition's register.
    void on_partition_register(Now now, const PartitionId& id, ByteView value);

    // --- Requests. Except in admit() and on_live_record(), this node must be the partition's leader. ---
    // Checks whether a partition that this node leads may take records now. Always succeeds without replicas.
    Status admit(Now now, const Topic& topic, const Partition& partition, Acks acks) const {
        return partition.role == nullptr ? Status{} : leader_.admit(now, topic, partition, acks);
    }
    // A client has produced, so followers that catch up must leave the disk to it.
    void on_live_record(Now now) { catch_up_.on_live_record(now.monotonic_ms); }
    // Responds once the records below `end` are as safe as `acks`, which is not Acks::none, demands.
    void acknowledge(Now now, Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Acks acks,
                     Offset end, const ProduceResponse& response, bool may_merge);
    // Sends an error that blames the client, once this node has proved that it still leads.
    void reject_as_leader(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Status status,
                          std::optional<Offset> next_offset);
    // Serves a request for the end of the log once this node has proved that it still leads, perhaps at once.
    void read_as_leader(Now now, Partition& partition, HeldRead read) {
        delayed_.read(now, partition, std::move(read));
    }
    // A response that is delayed at next_round() may leave once confirmed_round() has reached that round.
    static std::uint64_t next_round(const Partition& partition) { return partition.role->leader().rounds.next(); }
    std::uint64_t confirmed_round(Now now, const Partition& partition) const;
    void renew_lease(Now now, Partition& partition) { lease_.renew(now, partition); }
    // The end of what can be read from this node's disk.
    static Offset durable_end(const Partition& partition) { return partition.role->leader().replicas.own_end(); }

    // --- Damage in a replicated log, whatever this node's role; see DamageTracker ---
    void note_damage(Now now, Partition& partition, Offset from, Offset to) { damage_.note(now, partition, from, to); }
    void resign_if_damaged(Now now, Partition& partition) { damage_.resign_if_damaged(now, partition); }
    // Returns the error for a fetch whose read at `offset` failed verification.
    Status on_damaged_fetch(Now now, Partition& partition, Offset offset) {
        return damage_.on_damaged_fetch(now, partition, offset);
    }

    // --- Peer messages. False if the message does not decode. ---
    bool on_follows(Now now, const PeerEnvelope& envelope);
    bool on_progress(Now now, const PeerEnvelope& envelope);
    bool on_chunks(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    bool on_heartbeat(Now now, const PeerEnvelope& envelope) { return heartbeats_.on_message(now, envelope); }
    bool on_log_state(Now now, const PeerEnvelope& envelope);

    // --- Events ---
    void on_replicated_append(Partition& partition) override;
    void on_admitted(Now now) override { timer_.run_at(now.monotonic_ms); }
    void on_log_durable(Now now, Partition& partition, const WrittenEnd& written);
    void on_nearly_full(Now now);
    // Reviews all roles at the next tick, which is due at once. Call it when members change and after adding a topic.
    void review_soon(Now now);
    // Reviews the roles if that is due, and continues a shutdown.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;
    // Reviews the partitions whose turn to propose has come. Call it after proposals have finished.
    void resume_elections(Now now);
    // Queues new records for the followers. Call it after WriteQueue::submit().
    void stream(Now now) { stream_.run(now); }
    // Sends the queued messages.
    void flush() { outbox_.flush(); }

    // --- Shutdown: leadership goes to other nodes, then this node leaves the mesh ---
    // Call it after Lifecycle::begin_shutdown().
    void begin_shutdown(Now now);
    bool has_left() const { return has_left_; }

    // --- Health and metrics ---
    const ProblemSource& elections() const { return comparer_; }
    const MoveDriver& moves() const { return moves_; }
    // Of disks, damage and moves.
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;
    std::size_t waiting_elections() const { return proposer_.pacer().waiting(); }
    const ReplicaCounters& counters() const { return counters_; }

  private:
    void on_proposal_finished(Now now, Partition& partition, const RegisterValue& value) override;
    void add_role(Partition& partition, bool has_moved);
    void drop_replica(Now now, Partition& partition);
    void on_follow(Now now, NodeId from, const Follow& follow);
    void review_role(Now now, Partition& partition);
    void review_all(Now now);
    void review(Now now, const Topic& topic, Partition& partition, std::string& damage_label);
    void continue_shutdown(Now now);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Cluster& cluster_;
    WriteQueue& writes_;
    LogAppender& appender_;
    DiskHistory& disks_;
    UncleanRecovery& recovery_;
    StreamPublisher& publisher_;
    ReplicaListeners listeners_;
    ReplicaCounters counters_;
    std::size_t partitions_ = 0;  // that have a role
    bool has_left_ = false;

    // Each part uses only those before it.
    RoleTimer timer_;
    CatchUp catch_up_;
    MoveThrottle throttle_;
    ReplicaOutbox outbox_;
    PartitionProposer proposer_;
    LeadershipTransfer transfer_;
    DamageTracker damage_;
    ReplicaStream stream_;
    ReplicaHeartbeats heartbeats_;
    LeaderLease lease_;
    DelayedResponses delayed_;
    IsrManager isr_;
    Leader leader_;
    Follower follower_;
    LogComparer comparer_;
    RoleSwitch roles_;
    Election election_;
    MoveDriver moves_;
};

}  // namespace sedge::node
