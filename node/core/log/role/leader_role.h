// What a leader keeps for one partition in one epoch. Each member owns its state.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "node/core/log/leader_replicas.h"
#include "node/core/log/role/follower_progress.h"
#include "node/core/log/role/held_responses.h"
#include "node/core/log/role/lease_rounds.h"
#include "node/core/log/role/move_watch.h"
#include "node/core/log/role/transfer_state.h"

namespace sedge::node {

class LeaderRole {
  public:
    LeaderRole(std::uint64_t now_ms, LeaderReplicas known) : replicas(std::move(known)), since_ms_(now_ms) {}
    // When this node has begun to lead.
    std::uint64_t since_ms() const { return since_ms_; }
    // The counter for StreamOutbox::add().
    std::uint64_t& stream_order() { return stream_order_; }

    LeaderReplicas replicas;
    std::map<NodeId, FollowerProgress> followers;
    HeldResponses held;
    LeaseRounds rounds;
    TransferState transfer;
    MoveWatch move;

  private:
    std::uint64_t since_ms_;
    std::uint64_t stream_order_ = 0;
};

}  // namespace sedge::node
