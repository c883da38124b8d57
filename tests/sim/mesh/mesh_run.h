// One seed of a mesh: 1 to 7 nodes, a network and disks with faults, clients, and the promises that are checked at every step.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tests/sim/mesh/mesh_scenario.h"

namespace sedge::sim {

// Bugs that the checks must find, one at a time.
enum class MeshBug : std::uint8_t {
    none,
    report_durable_at_issue,  // the disk claims to have what it has not
    forget_acceptor,          // an acceptor's promises are lost in a restart
    forget_truncation,        // what was cut off comes back
    same_log_after_wipe,      // an empty disk passes for the log that it was
    watermark_past_gap,       // a follower takes the leader's end for committed
    acknowledge_received,     // a follower says to have stored what it has only received
    forget_producers,         // a restart forgets who wrote what
    serve_uncommitted,        // a leader counts only itself
    drop_batch,               // a follower's log loses a batch in the middle
    reuse_nonce,              // a restarted process passes for the one before it
    endless_lease,            // a leader counts on its followers for ever
    skip_checksum,            // damaged records are served
    revive_forgotten,         // a forgotten name comes back: a node believes gossip from below the floor
    forget_living,            // a round of forgetting overlooks topics that only other voters list
    force_beside_majority,    // a survey does not count the voters that respond
    fence_nobody,             // the nodes that a forced quorum has left out never hear of it
    drop_fenced_records,      // a fenced node drops what only it has, without a copy
    forget_deletion,          // a restart forgets that a topic was deleted
    trust_any_disk,           // a backup passes for the newest disk
    skip_repair,              // a replica calls a damaged batch repaired without writing it
    refill_unverified,        // a follower discards its damaged log although the leader has not read its own
    give_away_early,          // a partition goes to another member of its group before the one who had it has let go
    unfenced_instance,        // a static member that was replaced can still commit
    unfenced_generation,      // so can a member of a classic group's earlier generation
    lead_without_comparing,   // a restarted replica leads at once, whatever the other logs of the ISR hold
    copy_no_votes,            // a restarted voter learns nothing from the other voters
    ignore_stalled_stream,    // a leader takes what it has published for delivered
    ignore_summaries,         // a node does not act on a hash of the registers that differs from its own
    quiet_unconfirmed,        // a partition goes quiet although the follower has not heard its last offsets
    trust_own_clock,          // every node seems to confirm a wrong clock
    fixed_timeouts,           // time-outs do not grow with the measured round trip
    unpaced_elections,        // a node proposes for all partitions at once
    ignore_at_offset,         // a leader appends a batch wherever its log ends
    parts_lose_acks,          // the parts of a produce_many are acknowledged by the leader alone
    parts_in_arrival_order,   // a response lists its parts as they finished
    forget_removals,          // a restart forgets that users were removed
    ignore_key_claims,        // a proposer does not hear that a key has an owner
    revive_users,             // old gossip about a forgotten user passes for a value above the floor
    forget_living_users,      // a round of forgetting overlooks users that only other voters list
    withhold_users,           // nodes do not pass on updates of users
    skip_authorization,       // a user's connection passes for the admin's
    mark_before_decision,     // the coordinator sends commit markers as soon as it has appended its decision
    unfenced_zombie,          // the coordinator takes a producer's end_transaction for its successor's
    serve_aborted,            // a committed fetch returns aborted records
    forget_purge,             // a replica confirms a start offset that it does not store
    drop_tombstone_early,     // nodes keep tombstones for a third of their time
    revive_deleted_key,       // a follower continues although its leader has removed tombstones that it lacks
    drop_newer_records,       // a full journal names the records of its newest sealed segment
    starve_compaction,        // a full journal has no segment for the copies of compaction
    drop_old_replica_early,   // a node deletes its log as soon as it learns that the partition moves away
    switch_before_catch_up,   // a leader takes the new replica of a move for complete
    forget_node_early,        // a node takes itself for removed as soon as its removal begins
    withhold_removal,         // nobody tells a removed node
    count_epochs,             // the epoch of a partition without replicas rises by one at each start
    drop_restored_records,    // a restored node drops what it accepted alone, without a copy
    switch_drops_copy,        // a switch leaves out one of the target's logs
    skip_move_check,          // a leader takes its log for intact without reading it
    expire_early,             // nodes keep records for half their time
    expire_too_many,          // or half as many bytes as they should
    ignore_condition,         // a leader stores a conditional write whatever the key has
    retry_as_new_write,       // a repeated conditional write is not recognised
    cache_gets,               // a get is answered with an earlier value
};

struct MeshBugName {
    MeshBug bug;
    std::string_view name;
    std::string_view scenario = "mixed";  // where it shows
};
std::span<const MeshBugName> mesh_bugs();
std::optional<MeshBug> mesh_bug_from(std::string_view name);

struct MeshOptions {
    std::uint64_t seed = 1;
    const MeshScenario* scenario = &mixed_scenario();
    std::uint64_t nodes = 0;        // 0: drawn from the seed
    std::uint64_t duration_ms = 0;  // 0: the scenario's
    bool verbose = false;
    MeshBug bug = MeshBug::none;
};

struct MeshResult {
    bool ok = true;
    std::string violation;
    std::uint64_t fingerprint = 0;
    std::map<std::string, std::uint64_t, std::less<>> marks;  // how often what happened, see mesh_marks.h
};

MeshResult run_mesh(const MeshOptions& options);

}  // namespace sedge::sim
