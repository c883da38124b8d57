// What a node keeps of its mesh: who is in it, what is agreed, and the messages that gather in a turn. Part of Broker::State.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/core/replication/catch_up.h"
#include "node/core/base/effects.h"
#include "node/core/base/feature_level.h"
#include "node/core/startup/life_state.h"
#include "node/core/membership/membership.h"
#include "node/core/membership/peer_notes.h"
#include "node/core/replication/recover_messages.h"
#include "node/core/consensus/registers.h"
#include "node/core/log/replica_messages.h"
#include "schema/response.h"

namespace sedge::node {

// A client's request that another node answers.
struct ForwardedRequest {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    NodeId to;
    std::uint64_t deadline_ms = 0;
    std::uint64_t description = 0;  // its answer is for this one of MeshState::descriptions; 0: for the client
    bool waits = false;             // for new records, on its client's account
};

// How far a log reaches, as its leader says.
struct LedLog {
    PartitionIndex partition;
    Offset start, end, high_watermark;
    std::uint64_t bytes = 0;
};

// A client's question about a topic, until the leaders of its partitions have told of their logs.
struct TopicDescriptionWanted {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    TopicId topic;
    std::size_t missing = 0;  // leaders who have not answered
    std::vector<LedLog> logs;
};

// A client's change of a topic, until a majority of the voters has agreed to it.
struct TopicChange {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    std::uint64_t deadline_ms = 0;
    std::shared_ptr<bool> is_over;  // it was answered, one way or the other
    std::uint32_t partitions = 0;   // that it makes
};

// A topic that was made, whose maker waits for its partitions to be led and in sync.
struct MadeTopic {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    TopicId topic;
    std::uint64_t deadline_ms = 0;
    std::size_t ready = 0;  // so many of its first partitions were, and need no second look
};

// A partition without any log that is in sync, while it is found out what there is; see broker_recover.cc.
struct Recovery {
    std::uint64_t request = 0;              // whose; 0: it began by itself
    bool only_damaged = false;              // nothing is given up that a dead node may have
    std::optional<PartitionRegister> lost;  // absent until it has been read
    std::set<NodeId> asked;                 // who has not answered yet
    std::map<NodeId, LogState> logs;
    std::uint64_t deadline_ms = UINT64_MAX;  // of their answers
    std::uint64_t give_up_ms = UINT64_MAX;   // who asked for it waits no longer
    std::shared_ptr<bool> is_over = std::make_shared<bool>(false);
};

struct RecoverRequest {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    std::size_t open = 0;                   // partitions that are not done yet
    RecoverTopicResponse recovered;
    Status failure;
};

// A read from the disk for a follower that is behind what is in memory.
struct ReplicaRead {
    NodeId to;
    PartitionId partition;
    Epoch epoch;
    Offset from;
};

// Records of a follower that are copied before they are cut off.
struct KeptAside {
    PartitionId partition;
    Epoch epoch;
    Offset from;
    bool has_failed = false;  // they may be committed, and there is no copy
};

// What leaves for one node at the end of the turn.
struct PeerOutbox {
    std::vector<Follow> follows;
    std::vector<Chunk> chunks;
    std::vector<SharedBytes> frames;  // of `chunks`
    std::size_t frame_bytes = 0;
    std::vector<Progress> progress;
};

// What this node has sent to one follower that is not durable there yet, over all partitions. Counted anew at each tick, so that whatever
// ends a partition's part need not know of it.
struct FollowerWindow {
    std::size_t bytes = 0;
    std::deque<PartitionId> waiting;  // for room
};

struct MeshCounters {
    std::uint64_t elections = 0, handovers = 0, isr_shrinks = 0, isr_grows = 0, truncations = 0, logs_made = 0, gaps = 0;
    std::uint64_t resignations = 0, recoveries = 0;
    std::uint64_t refused_messages = 0, forwarded = 0, replica_reads = 0, replicated_bytes = 0;
    std::uint64_t older_disks = 0, yields = 0, unclean_elections = 0;
};

struct MeshState {
    std::unique_ptr<Membership> membership;
    std::unique_ptr<Registers> registers;
    LifeState life;
    Registers::Output held_output;              // waits for room on the disk
    std::vector<Member> stored_members;         // as the journal has them
    bool has_acceptor = false;                  // the journal holds the memory of a voter
    bool members_changed = false;
    std::uint32_t feature_level = kFirstFeatureLevel;  // agreed by the mesh

    std::deque<RegisterKey> news;               // whose newest known values are to be applied; again later, for want of room on the disk
    // What is to be done once a change of a register is over, after its news.
    std::vector<std::function<void(Now)>> finished;

    std::vector<PartitionId> to_stream;         // have new records for followers
    std::map<NodeId, PeerOutbox> outbox;
    std::map<NodeId, FollowerWindow> windows;
    std::map<NodeId, std::uint64_t> asked_by;   // by follower: which start of it asked last
    CatchUp catch_up;
    std::map<std::uint64_t, ReplicaRead> reads;  // by read id
    std::map<std::uint64_t, KeptAside> keeping;  // by read id
    std::map<std::uint64_t, ForwardedRequest> forwarded;  // by ticket
    std::size_t forwarded_waits = 0;                      // how many of them wait for new records
    std::map<std::uint64_t, TopicDescriptionWanted> descriptions;
    std::deque<TopicChange> topic_changes;      // by deadline
    std::vector<MadeTopic> made;
    std::map<PartitionId, Recovery> recoveries;
    std::map<std::uint64_t, RecoverRequest> recover_requests;  // by ticket
    std::uint64_t last_ticket = 0;
    std::size_t uncommitted_batches = 0;        // where too few are in sync, or nobody can say so, when it was counted last
    bool is_cut_off = false;                    // from a majority of the voters, at the same time
    std::size_t replicated_partitions = 0;      // kept here
    std::uint64_t next_roles_ms = UINT64_MAX;
    std::uint64_t last_roles_ms = 0;            // every kRoleTickMs at the latest, as long as there are some
    std::uint64_t next_voters_ms = 0;
    bool can_store = true;                      // this node, when it looked last; see broker_give_way.cc
    std::set<NodeId> cannot_store;              // others that say so
    std::map<AcceptorId, std::uint64_t> voters_missed;  // since when nobody knows them to be alive
    std::uint64_t started_ms = 0;
    std::uint64_t next_join_ms = UINT64_MAX;
    std::uint64_t leave_by_ms = UINT64_MAX;     // a clean end waits no longer for others to take over
    bool has_left = false;
    PeerNotes notes;
    MeshCounters counters;
};

// The mesh's own limits.
namespace mesh_limits {
inline constexpr std::size_t kMaxForwarded = 8192;
inline constexpr std::uint64_t kForwardPatienceMs = 10'000;  // beyond what a fetch may wait
inline constexpr std::uint64_t kDescribePatienceMs = 1'000;  // then this node's own offsets have to do
inline constexpr std::size_t kChunkBytes = 512u << 10;
inline constexpr std::size_t kPeerMessageBytes = 1u << 20;   // bodies of one message; one chunk may exceed it
inline constexpr std::size_t kReplicaWindowBytes = 8u << 20; // sent to a follower and not yet durable there, per partition
inline constexpr std::size_t kFollowerWindowBytes = 16u << 20;  // the same, over all partitions; below what a peer's link may hold
inline constexpr std::size_t kCatchUpWindowBytes = 2u << 20;    // to one that is not in sync, per partition: what lives goes first
inline constexpr std::size_t kWokenAtOnce = 16;              // partitions that waited for room
inline constexpr std::size_t kMaxUndo = 65'536;              // batches above the watermark; then producers are told to wait
inline constexpr std::size_t kWatermarkEveryBatches = 256;   // the journal is told of the watermark this often
inline constexpr std::uint64_t kWatermarkEveryMs = 5'000;    // and this often where little is written
inline constexpr std::uint64_t kRoleTickMs = 100;
inline constexpr std::uint64_t kAskAgainMs = 300;
inline constexpr std::uint64_t kHeartbeatMs = 500;
inline constexpr std::uint64_t kPauseMs = 100;               // a leader that pauses amid its records is probed
inline constexpr std::uint64_t kSilenceMs = 2'000;           // a leader that says nothing for so long may be gone
inline constexpr std::uint64_t kAwayMs = 1'000;              // a follower that is dead and silent for so long is forgotten by its leader
inline constexpr std::uint64_t kAskSilentMs = 4'000;         // a leader that sent records and now says nothing is asked again
inline constexpr std::uint64_t kResendMs = 4'000;            // what was sent to a follower that says nothing is sent again
inline constexpr std::uint64_t kMaxPatienceMs = 16'000;      // both grow up to this on a slow link, which would only fill with copies
inline constexpr std::size_t kMaxHeldAnswers = 65'536;       // of one partition; then producers are told to wait
inline constexpr std::size_t kMaxHeldRefusals = 1'024;       // of one partition
// A follower that answered its leader does not take over for so long; the leader counts on less, since clocks differ. Shorter than it takes
// to find out that a leader is dead, so that no failover waits for it.
inline constexpr std::uint64_t kPromiseMs = 250;
inline constexpr std::uint64_t kLeaseMs = 200;
inline constexpr std::uint64_t kConfirmWithinMs = 8'000;     // an answer to produce waits no longer; less than a node that sent it on waits
inline constexpr std::uint64_t kLeadersPatienceMs = 5'000;
inline constexpr std::uint64_t kAskForLogsMs = 1'000;        // who has not said what is there by then is not counted on
inline constexpr std::uint64_t kRecoverAgainMs = 5'000;
inline constexpr std::size_t kMaxRecoveries = 64;            // that began by themselves, at once
inline constexpr std::uint64_t kReplicaBackMs = 10'000;      // consumers wait so long for one that is away and may have what is damaged here
inline constexpr std::uint64_t kJoinAgainMs = 2'000;
inline constexpr std::uint64_t kHandOverMs = 3'000;
inline constexpr std::uint64_t kDrainMs = 1'000;             // a leader that gives way waits so long for the next one to have all
inline constexpr std::uint64_t kHandBackMs = 100;            // the same where it need not give way: clients wait meanwhile
inline constexpr std::uint64_t kVotersIntervalMs = 1'000;
inline constexpr std::uint64_t kUnknownIsDeadMs = 10'000;    // after a start, a node that nobody knows counts as dead
inline constexpr std::size_t kMaxHeldVotes = 1'024;          // that wait for room on the disk
inline constexpr std::size_t kMaxRegisterKeys = 200'000;
}  // namespace mesh_limits

}  // namespace sedge::node
