#include "node/core/log/replica_role.h"

#include <cassert>

namespace sedge::node {

void ReplicaRole::begin_epoch() {
    assert(!has_leader_role() && chosen_ && chosen_->epoch >= epoch_);
    role_.emplace<std::monostate>();
    epoch_ = chosen_->epoch;
    candidacy.reset_attempts();
}

void ReplicaRole::become_leader(std::uint64_t now_ms, LeaderReplicas replicas) {
    assert(std::holds_alternative<std::monostate>(role_) && replicas.chosen().epoch == epoch_);
    role_.emplace<LeaderRole>(now_ms, std::move(replicas));
    since_ms_ = now_ms;
    comparison.trust();
}

void ReplicaRole::become_follower(std::uint64_t now_ms) {
    assert(std::holds_alternative<std::monostate>(role_));
    role_.emplace<FollowerRole>(now_ms, Offset{});
    was_unclean_ = false;
}

void ReplicaRole::step_down(std::uint64_t now_ms, Offset high_watermark) {
    assert(has_leader_role());
    role_.emplace<FollowerRole>(now_ms, high_watermark);
    candidacy.reset_attempts();
}

void ReplicaRole::on_chosen(PartitionRegister chosen) {
    chosen_ = std::move(chosen);
    candidacy.on_register_known();
}

void ReplicaRole::on_placement(std::uint32_t version, bool is_moving) {
    placement_ = version;
    is_moving_ = is_moving;
}

}  // namespace sedge::node
