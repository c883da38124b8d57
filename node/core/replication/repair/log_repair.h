// Repairs the damaged batches of this node's replicated logs, whether it leads or follows them.
//
// Replicas store identical bytes, so a repair copies the batch from any other replica and writes it over the damaged
// one (ReadRecords::replacement). That discards nothing: two replicas that are damaged in different places repair each
// other, and a node that dies during a repair leaves the others as they were.
//
// Where the disk cannot do that (a bad sector, a missing segment, entries lost at startup), the follower discards its
// log and copies it again. Invariant: it does so only after the leader has read its own log without error up to the
// follower's end. A leader that finds damage in that check first repairs it, from this follower if necessary.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "node/core/log/replica_log.h"
#include "node/core/replication/node_context.h"
#include "node/core/replication/repair/repair_messages.h"

namespace sedge::node {

namespace repair_limits {
inline constexpr std::size_t kMaxJobs = 4;        // partitions with a request or a write in flight
inline constexpr std::uint64_t kTickMs = 250;     // while anything is damaged
inline constexpr std::uint64_t kReplyMs = 2'000;  // doubles after each request that got no reply
inline constexpr std::uint64_t kMaxReplyMs = 32'000;
inline constexpr std::uint64_t kRetryMs = 2'000;  // after no replica had the records
}  // namespace repair_limits

class LogRepair {
  public:
    // Batches that were written over damaged ones.
    struct Repaired {
        PartitionId partition;
        Offset from, to;
        NodeId source;
    };

    LogRepair(Catalogue& catalogue, NodeContext& node, std::uint64_t first_ticket)
        : catalogue_(catalogue), node_(node), last_ticket_(first_ticket) {}

    // ReplicaLog::damage of the partition has a new entry.
    void on_damage(const PartitionId& partition);
    // May this follower discard its log now? If not, the leader's check begins or goes on.
    bool may_refill(const Partition& partition);

    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const { return next_tick_ms_; }
    void on_reply(std::uint64_t now_ms, NodeId from, const RepairReply& reply, SharedBytes batches);
    // False if the read is not a repair.
    bool on_read(std::uint64_t now_ms, std::uint64_t read_id, const ReadResult& result);
    std::vector<Repaired> take_repaired() { return std::exchange(repaired_, {}); }

  private:
    // How far the leader of `epoch` has verified its log for the follower's log `log`.
    struct LeaderCheck {
        Epoch epoch;
        LogId log;
        Offset verified_to;
        std::uint64_t retry_ms = 0;
    };
    struct Job {
        RepairRequest request;
        LogId log;
        std::vector<NodeId> sources;  // the last one is being asked
        std::uint64_t deadline_ms = 0;
        bool all_refused = true;    // no source has failed to reply
        bool is_rewritten = false;  // a source has the records, but compaction has changed its batches or these
        Offset readable_from = {};  // the lowest offset behind request.from that a source may have
        std::uint64_t read_id = 0;  // of the write; 0: the job waits for a reply
    };
    using Jobs = std::map<PartitionId, Job>;

    void begin_copy(std::uint64_t now_ms, Partition& partition);
    void begin_check(std::uint64_t now_ms, const Partition& partition, const LeaderCheck& check);
    void send_request(std::uint64_t now_ms, Job& job);
    void ask_next_source(std::uint64_t now_ms, Jobs::iterator job);
    void on_checked(std::uint64_t now_ms, const Job& job, const RepairReply& reply);
    // The damage that the job works on; nullptr if it is gone.
    ReplicaLog::Damage* damage_of(const Job& job);

    Catalogue& catalogue_;
    NodeContext& node_;
    std::set<PartitionId> damaged_;
    std::map<PartitionId, LeaderCheck> checks_;
    Jobs jobs_;
    std::vector<Repaired> repaired_;
    std::uint64_t last_ticket_;
    std::uint64_t reply_ms_ = repair_limits::kReplyMs;
    std::uint64_t next_tick_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
