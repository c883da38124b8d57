// The requests with which operators reshape a mesh, and their responses (PROTOCOL.md, "Operating a mesh").
// They are alternatives of RequestBody and ResponseBody, and follow the rules of request.h and response.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/ids.h"

namespace sedge {

// "move_partition": the mesh copies the partition to the nodes `to`, then drops its other replicas.
struct MovePartitionRequest {
    std::string_view topic;
    PartitionIndex partition{};
    std::vector<std::string_view> to{};  // the preferred leader first
    std::uint64_t rate = 0;              // bytes per second from each node; 0: each node's move_rate
};

// "cancel_moves": the partitions return to the replicas that they had before their moves.
struct CancelMovesRequest {
    std::optional<std::string_view> of_topic{};  // "topic" on the wire; absent: all topics
    std::optional<PartitionIndex> partition{};   // absent: all partitions
};

// "list_moves": the moves under way, with their progress.
struct ListMovesRequest {};

// "rebalance": starts the fewest moves that even out racks, disks and leaders.
struct RebalanceRequest {
    bool dry_run = false;
    std::uint64_t rate = 0;
};

// "drain_node": the node gets no new replicas, and the mesh moves its replicas elsewhere.
struct DrainNodeRequest {
    std::string_view node;
    bool dry_run = false;
    bool undo = false;  // the node may hold replicas again
    std::uint64_t rate = 0;
};

// "remove_node": like drain_node, and the mesh forgets the node once it holds nothing.
struct RemoveNodeRequest {
    std::string_view node;
    bool dry_run = false;
    bool accept_loss = false;  // gives up the partitions whose only copy is on the node, if it is dead
    std::uint64_t rate = 0;
};

// "force_quorum": the living voters go on without a majority that is gone for good.
struct ForceQuorumRequest {
    bool accept_loss = false;  // has to be true
};

// "purge": deletes the records of a partition below an offset. The response is the new start offset.
struct PurgeRequest {
    std::string_view topic;
    PartitionIndex partition{};
    std::optional<Offset> before{};  // absent: the high watermark
};

// "skip_offsets": the partition's next record gets the offset `to`. A restore keeps its offsets this way.
struct SkipOffsetsRequest {
    std::string_view topic;
    PartitionIndex partition{};
    Offset from{};  // has to be the end offset
    Offset to{};
};

// "compact": compacts the partition now. A client repeats the request, with the response's `up_to`, until it is done.
struct CompactRequest {
    std::string_view topic;
    PartitionIndex partition{};
    std::optional<Offset> up_to{};  // absent: all that can be compacted now
};

// "diagnostics": what `sedge debug bundle` collects from one node.
struct DiagnosticsRequest {
    std::string_view node{};  // empty: the node that gets the request
};

struct MoveInfo {
    std::string topic;
    PartitionIndex partition{};
    std::vector<std::string> from{};
    std::vector<std::string> to{};
    std::string state{};  // "planned" in a dry run, "cancelled" to cancel_moves; "waiting", "copying" or "switching"
    std::uint64_t bytes_copied = 0;
    std::uint64_t bytes_total = 0;  // over all new replicas
    std::string reason{};           // why it does not advance; empty if it does
    bool operator==(const MoveInfo&) const = default;
};

// To the requests from move_partition to remove_node: the moves that were started, planned, cancelled or listed.
struct MovesResponse {
    std::vector<MoveInfo> moves;
    // Of all such moves. `moves` holds at most limits::kMaxListedMoves of them.
    std::uint64_t count = 0;
    std::uint64_t bytes_copied = 0;
    std::uint64_t bytes_total = 0;
};

struct ForceQuorumResponse {
    std::vector<std::string> voters;
    std::vector<std::string> fenced{};  // the nodes that were voted out
};

struct CompactResponse {
    Offset up_to{};
    bool done = false;
    std::uint64_t bytes_read = 0;  // the progress, of about `bytes_total`
    std::uint64_t bytes_total = 0;
    std::uint64_t bytes = 0;  // the partition's size now
    std::string reason{};     // why it does not advance, or ended before the log's end
};

struct DiagnosticsResponse {
    std::string node;
    std::vector<std::pair<std::string, std::string>> files{};  // name and text; never a secret or a record
};

}  // namespace sedge
