#include "tests/sim/mesh/mesh_run.h"

#include <algorithm>
#include <array>

#include "tests/sim/mesh/broken_paths.h"
#include "tests/sim/mesh/forced_quorum.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/mesh/restored_sole.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::array kBugs{
    MeshBugName{MeshBug::report_durable_at_issue, "report_durable_at_issue"},
    MeshBugName{MeshBug::forget_acceptor, "forget_acceptor"},
    MeshBugName{MeshBug::forget_truncation, "forget_truncation"},
    MeshBugName{MeshBug::same_log_after_wipe, "same_log_after_wipe"},
    MeshBugName{MeshBug::watermark_past_gap, "watermark_past_gap"},
    MeshBugName{MeshBug::acknowledge_received, "acknowledge_received"},
    MeshBugName{MeshBug::forget_producers, "forget_producers"},
    MeshBugName{MeshBug::serve_uncommitted, "serve_uncommitted"},
    MeshBugName{MeshBug::drop_batch, "drop_batch"},
    MeshBugName{MeshBug::reuse_nonce, "reuse_nonce"},
    MeshBugName{MeshBug::endless_lease, "endless_lease"},
    MeshBugName{MeshBug::skip_checksum, "skip_checksum"},
    MeshBugName{MeshBug::forget_deletion, "forget_deletion"},
    MeshBugName{MeshBug::revive_forgotten, "revive_forgotten", "forgetting"},
    MeshBugName{MeshBug::forget_living, "forget_living", "forgetting"},
    MeshBugName{MeshBug::force_beside_majority, "force_beside_majority", "force_quorum"},
    MeshBugName{MeshBug::fence_nobody, "fence_nobody", "force_quorum"},
    MeshBugName{MeshBug::drop_fenced_records, "drop_fenced_records", "force_quorum"},
    MeshBugName{MeshBug::trust_any_disk, "trust_any_disk", "old_disks"},
    MeshBugName{MeshBug::skip_repair, "skip_repair", "rot"},
    MeshBugName{MeshBug::refill_unverified, "refill_unverified", "rot"},
    MeshBugName{MeshBug::give_away_early, "give_away_early", "rebalance"},
    MeshBugName{MeshBug::unfenced_instance, "unfenced_instance", "static_members"},
    MeshBugName{MeshBug::unfenced_generation, "unfenced_generation", "classic_members"},
    MeshBugName{MeshBug::lead_without_comparing, "lead_without_comparing", "lying_disk"},
    MeshBugName{MeshBug::copy_no_votes, "copy_no_votes", "lying_disk"},
    MeshBugName{MeshBug::ignore_stalled_stream, "ignore_stalled_stream", "blocked_stream"},
    MeshBugName{MeshBug::ignore_summaries, "ignore_summaries", "idle"},
    MeshBugName{MeshBug::quiet_unconfirmed, "quiet_unconfirmed", "idle"},
    MeshBugName{MeshBug::trust_own_clock, "trust_own_clock", "wrong_clock"},
    MeshBugName{MeshBug::fixed_timeouts, "fixed_timeouts", "long_links"},
    MeshBugName{MeshBug::unpaced_elections, "unpaced_elections", "wide_topic"},
    MeshBugName{MeshBug::ignore_at_offset, "ignore_at_offset", "restore"},
    MeshBugName{MeshBug::parts_lose_acks, "parts_lose_acks", "many_partitions"},
    MeshBugName{MeshBug::parts_in_arrival_order, "parts_in_arrival_order", "many_partitions"},
    MeshBugName{MeshBug::forget_removals, "forget_removals", "users"},
    MeshBugName{MeshBug::ignore_key_claims, "ignore_key_claims", "users"},
    MeshBugName{MeshBug::revive_users, "revive_users", "users"},
    MeshBugName{MeshBug::forget_living_users, "forget_living_users", "users"},
    MeshBugName{MeshBug::withhold_users, "withhold_users", "users"},
    MeshBugName{MeshBug::skip_authorization, "skip_authorization", "users"},
    MeshBugName{MeshBug::mark_before_decision, "mark_before_decision", "coordinator_dies"},
    MeshBugName{MeshBug::unfenced_zombie, "unfenced_zombie", "late_transactions"},
    MeshBugName{MeshBug::serve_aborted, "serve_aborted", "transactions_new_leader"},
    MeshBugName{MeshBug::forget_purge, "forget_purge", "budget"},
    MeshBugName{MeshBug::drop_tombstone_early, "drop_tombstone_early", "compaction"},
    MeshBugName{MeshBug::revive_deleted_key, "revive_deleted_key", "compaction"},
    MeshBugName{MeshBug::drop_newer_records, "drop_newer_records", "budget"},
    MeshBugName{MeshBug::starve_compaction, "starve_compaction", "full_tables"},
    MeshBugName{MeshBug::drop_old_replica_early, "drop_old_replica_early", "moves"},
    MeshBugName{MeshBug::switch_before_catch_up, "switch_before_catch_up", "moves"},
    MeshBugName{MeshBug::forget_node_early, "forget_node_early", "retirements"},
    MeshBugName{MeshBug::withhold_removal, "withhold_removal", "retirements"},
    MeshBugName{MeshBug::count_epochs, "count_epochs", "restored_sole"},
    MeshBugName{MeshBug::drop_restored_records, "drop_restored_records", "restored_sole"},
    MeshBugName{MeshBug::switch_drops_copy, "switch_drops_copy", "moves"},
    MeshBugName{MeshBug::skip_move_check, "skip_move_check", "damaged_moves"},
    MeshBugName{MeshBug::expire_early, "expire_early"},
    MeshBugName{MeshBug::expire_too_many, "expire_too_many"},
    MeshBugName{MeshBug::ignore_condition, "ignore_condition", "keys"},
    MeshBugName{MeshBug::retry_as_new_write, "retry_as_new_write", "keys"},
    MeshBugName{MeshBug::cache_gets, "cache_gets", "keys"},
};

}  // namespace

std::span<const MeshBugName> mesh_bugs() { return kBugs; }

std::optional<MeshBug> mesh_bug_from(std::string_view name) {
    const auto found = std::find_if(kBugs.begin(), kBugs.end(), [name](const MeshBugName& each) { return each.name == name; });
    return found == kBugs.end() ? std::nullopt : std::optional(found->bug);
}

MeshResult run_mesh(const MeshOptions& options) {
    constexpr std::uint64_t kForcedEvery = 20;
    const bool is_plain = options.scenario == &mixed_scenario() && options.bug == MeshBug::none && options.nodes != 1;
    if (options.scenario->name == "force_quorum" || (is_plain && options.seed % kForcedEvery == kForcedEvery - 1)) return run_forced_quorum(options);
    if (options.scenario->name == "broken_paths") return run_broken_paths(options);
    if (options.scenario->name == "restored_sole" || (is_plain && options.seed % kForcedEvery == kForcedEvery / 2)) return run_restored_sole(options);
    MeshWorld world(options);
    std::string violation;
    try {
        world.run();
    } catch (const Violation& found) {
        violation = found.what;
    }
    MeshResult result = world.take_result();
    result.ok = violation.empty();
    result.violation = std::move(violation);
    return result;
}

}  // namespace sedge::sim
