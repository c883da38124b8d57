// What one incarnation does for a partition that has replicas.
//
//   undecided --> follower <--> leader        each new epoch begins the role anew; RoleSwitch makes these changes
//
// Invariants (docs/design/replication.md): nothing is appended, sent or acknowledged in an epoch before that epoch is durable
// here. A follower takes records only at its own end, from the leader that the register names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "node/core/log/intact_copy.h"
#include "node/core/log/log_comparison.h"
#include "node/core/log/partition_register.h"
#include "node/core/log/role/candidacy.h"
#include "node/core/log/role/follower_role.h"
#include "node/core/log/role/leader_role.h"

namespace sedge::node {

class ReplicaRole {
  public:
    // --- The role ---
    bool has_leader_role() const { return std::holds_alternative<LeaderRole>(role_); }
    bool has_follower_role() const { return std::holds_alternative<FollowerRole>(role_); }
    // True if this node may append.
    bool leads() const { return has_leader_role() && is_epoch_durable_; }
    LeaderRole& leader() { return std::get<LeaderRole>(role_); }
    const LeaderRole& leader() const { return std::get<LeaderRole>(role_); }
    FollowerRole& follower() { return std::get<FollowerRole>(role_); }
    const FollowerRole& follower() const { return std::get<FollowerRole>(role_); }

    // Ends the role, and moves on to the epoch of chosen(). A leader must have stepped down.
    void begin_epoch();
    void become_leader(std::uint64_t now_ms, LeaderReplicas replicas);
    void become_follower(std::uint64_t now_ms);
    // The leader follows in its own epoch. Only its committed records count as durable.
    void step_down(std::uint64_t now_ms, Offset high_watermark);

    Epoch epoch() const { return epoch_; }
    // The epoch and the log's id are on the disk.
    bool is_epoch_durable() const { return is_epoch_durable_; }
    void on_epoch_durable() { is_epoch_durable_ = true; }
    void await_durable_epoch() { is_epoch_durable_ = false; }
    // When this node began to lead, or last tried to hand over to the preferred leader.
    std::uint64_t since_ms() const { return since_ms_; }
    void on_handover_tried(std::uint64_t now_ms) { since_ms_ = now_ms; }

    // --- The register and the placement, as this node knows them ---
    const std::optional<PartitionRegister>& chosen() const { return chosen_; }
    void on_chosen(PartitionRegister chosen);
    std::uint32_t placement() const { return placement_; }  // PartitionPlacement::version
    bool is_moving() const { return is_moving_; }
    void on_placement(std::uint32_t version, bool is_moving);
    // Like PartitionRegister::is_unclean, where the feature level does not allow that mark.
    bool was_unclean() const { return was_unclean_; }
    void on_unclean_election() { was_unclean_ = true; }
    void on_all_in_sync() { was_unclean_ = false; }

    // --- Follow requests of an epoch that is not stored here yet ---
    const std::map<NodeId, Follow>& early_follows() const { return early_follows_; }
    void keep_early_follow(NodeId from, const Follow& follow) { early_follows_.insert_or_assign(from, follow); }
    std::map<NodeId, Follow> take_early_follows() { return std::exchange(early_follows_, {}); }

    // --- ReplicaStream's queue. False if the partition is in it already. ---
    bool enqueue() { return !std::exchange(is_queued_, true); }
    void dequeue() { is_queued_ = false; }

    Candidacy candidacy;
    LogComparison comparison;  // may this incarnation lead with its log?
    IntactCopy intact;

  private:
    std::variant<std::monostate, LeaderRole, FollowerRole> role_;
    std::optional<PartitionRegister> chosen_;
    std::map<NodeId, Follow> early_follows_;
    Epoch epoch_;
    std::uint32_t placement_ = 0;
    std::uint64_t since_ms_ = 0;
    bool is_epoch_durable_ = false;
    bool is_moving_ = false;
    bool was_unclean_ = false;
    bool is_queued_ = false;
};

}  // namespace sedge::node
