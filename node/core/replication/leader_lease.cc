#include "node/core/replication/leader_lease.h"

#include <algorithm>

namespace sedge::node {
namespace {

// A round is a time in milliseconds, shifted left, plus a count. A round that only increments the count encodes too
// early a time, which merely shortens the lease.
constexpr int kRoundTimeShift = 20;

std::uint64_t round_began_ms(std::uint64_t round) { return round >> kRoundTimeShift; }

}  // namespace

// The newest round that every log which may be in the ISR has returned.
std::uint64_t LeaderLease::returned_round(const LeaderRole& leader) const {
    std::uint64_t round = leader.round;
    leader.replicas.for_each_in_sync([&](const Replica& each) {
        if (each.node == options_.node_id) return;
        const auto cursor = leader.cursors.find(each.node);
        const bool follows = cursor != leader.cursors.end() && cursor->second.log == each.log;
        round = follows ? std::min(round, cursor->second.round) : 0;
    });
    return round;
}

bool LeaderLease::has_lease(Now now, const LeaderRole& leader) const {
    if (leader.has_resigned) return false;
    bool is_alone = true;
    leader.replicas.for_each_in_sync(
        [&](const Replica& each) { is_alone = is_alone && each.node == options_.node_id; });
    if (is_alone) return true;
    const std::uint64_t round = returned_round(leader);
    return round != 0 && now.monotonic_ms < round_began_ms(round) + mesh_limits::kLeaseMs;
}

std::uint64_t LeaderLease::proven_round(const LeaderRole& leader) const {
    return std::max(leader.voted_round, returned_round(leader));
}

std::uint64_t LeaderLease::confirmed_round(Now now, const LeaderRole& leader) const {
    if (has_lease(now, leader)) return UINT64_MAX;
    const std::uint64_t round = proven_round(leader);
    return leader.has_resigned || timer_.was_paused(now) || round <= leader.round_before_pause ? 0 : round;
}

void LeaderLease::renew(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    if (leader.cursors.empty() || now.monotonic_ms < round_began_ms(leader.round) + mesh_limits::kLeaseMs / 2) return;
    leader.round = std::max(leader.round + 1, now.monotonic_ms << kRoundTimeShift);
    stream_.send_heartbeats(partition);
}

std::uint64_t LeaderLease::begin_round(Partition& partition) {
    const std::uint64_t round = ++partition.role->leader->round;
    stream_.send_heartbeats(partition);
    return round;
}

bool LeaderLease::on_register_read(ReplicaRole& role, const PartitionRegister& value) const {
    if (!role.leader || value.epoch != role.epoch || value.leader_nonce != options_.start_nonce || value.resigned) {
        return false;
    }
    role.leader->voted_round = std::max(role.leader->voted_round, role.asked_round);
    return true;
}

}  // namespace sedge::node
