#include "node/core/replication/leader/leader_lease.h"

#include <algorithm>

namespace sedge::node {

// The newest round that every log which may be in the ISR has returned.
std::uint64_t LeaderLease::returned_round(const LeaderRole& leader) const {
    std::uint64_t round = leader.rounds.newest();
    leader.replicas.for_each_in_sync([&](const Replica& each) {
        if (each.node == options_.node_id) return;
        const auto progress = leader.followers.find(each.node);
        const bool follows = progress != leader.followers.end() && progress->second.log() == each.log;
        round = follows ? std::min(round, progress->second.round()) : 0;
    });
    return round;
}

bool LeaderLease::has_lease(Now now, const LeaderRole& leader) const {
    if (leader.transfer.has_resigned()) return false;
    bool is_alone = true;
    leader.replicas.for_each_in_sync(
        [&](const Replica& each) { is_alone = is_alone && each.node == options_.node_id; });
    if (is_alone) return true;
    const std::uint64_t round = returned_round(leader);
    return round != 0 && now.monotonic_ms < LeaseRounds::began_ms(round) + mesh_limits::kLeaseMs;
}

std::uint64_t LeaderLease::proven_round(const LeaderRole& leader) const {
    return std::max(leader.rounds.voted(), returned_round(leader));
}

std::uint64_t LeaderLease::confirmed_round(Now now, const LeaderRole& leader) const {
    if (has_lease(now, leader)) return UINT64_MAX;
    const std::uint64_t round = proven_round(leader);
    return leader.transfer.has_resigned() || timer_.was_paused(now) || !leader.rounds.began_after_pause(round) ? 0
                                                                                                               : round;
}

void LeaderLease::renew(Now now, Partition& partition) {
    LeaderRole& leader = partition.role->leader();
    if (leader.followers.empty() ||
        now.monotonic_ms < LeaseRounds::began_ms(leader.rounds.newest()) + mesh_limits::kLeaseMs / 2)
        return;
    leader.rounds.begin_at(now.monotonic_ms);
    stream_.send_heartbeats(partition);
}

std::uint64_t LeaderLease::begin_round(Partition& partition) {
    const std::uint64_t round = partition.role->leader().rounds.begin();
    stream_.send_heartbeats(partition);
    return round;
}

bool LeaderLease::on_register_read(ReplicaRole& role, const PartitionRegister& value) const {
    if (!role.has_leader_role() || value.epoch != role.epoch() || value.leader_nonce != options_.start_nonce ||
        value.resigned) {
        return false;
    }
    role.leader().rounds.on_voters_confirmed();
    return true;
}

}  // namespace sedge::node
