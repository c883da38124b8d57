#include "node/core/replication/leader/isr_manager.h"

#include <cassert>

#include "node/core/replication/moves/move_rules.h"

namespace sedge::node {
namespace {

// True if the replica's node now follows with another log, because this one was lost with an older disk.
bool follows_with_other_log(const LeaderRole& leader, const Replica& replica) {
    const auto progress = leader.followers.find(replica.node);
    return progress != leader.followers.end() && progress->second.log() != replica.log;
}

}  // namespace

void IsrManager::review(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.leads() || role.candidacy.is_proposing() || role.leader().replicas.change_in_flight()) return;
    const LeaderReplicas& replicas = role.leader().replicas;
    const PartitionRegister& chosen = replicas.chosen();
    assert(chosen.epoch == role.epoch());
    // After a recovery, the register first records that the leader has stored the lost offsets.
    if (chosen.begins_at && replicas.own_end() >= *chosen.begins_at) {
        return proposer_.propose(now, partition,
                                 [epoch = chosen.epoch, nonce = chosen.leader_nonce](const auto& current) {
                                     return current ? begun(*current, epoch, nonce) : std::nullopt;
                                 });
    }
    if (const auto leaving = replica_to_remove(now, role.leader())) return shrink(now, partition, *leaving);
    if (const auto joining = replicas.ready_to_join(now.monotonic_ms, max_lag_ms(chosen))) {
        expand(now, partition, *joining);
    }
}

std::optional<Replica> IsrManager::replica_to_remove(Now now, const LeaderRole& leader) const {
    std::optional<Replica> leaving;
    for (const Replica& each : leader.replicas.chosen().isr) {
        if (each.node == options_.node_id) continue;
        // A replica that cannot store blocks the others. If the leader cannot store either, all wait for capacity.
        const bool blocks = cluster_.can_store(options_.node_id) && !cluster_.can_store(each.node);
        if (blocks || cluster_.is_gone(now, each.node) || follows_with_other_log(leader, each)) leaving = each;
    }
    return leaving ? leaving : leader.replicas.lagging(now.monotonic_ms, max_lag_ms(leader.replicas.chosen()));
}

std::uint64_t IsrManager::max_lag_ms(const PartitionRegister& chosen) const {
    return isr_timeout_ms(cluster_, chosen, options_.replica_lag_ms, RoundTrips::failure);
}

// A follower with an older description may yet learn of a placement without it, and delete its log.
bool IsrManager::may_join(const TopicDescription& topic, const Partition& partition, NodeId node) const {
    const ReplicaRole& role = *partition.role;
    const std::uint32_t switched_at = role.leader().replicas.chosen().placement;
    if (role.placement() == 0 && switched_at == 0) return true;
    const auto progress = role.leader().followers.find(node);
    return progress != role.leader().followers.end() && progress->second.placement() >= role.placement() &&
           takes_part(standing_of(topic, partition.id.partition, switched_at, cluster_.name_of(node)),
                      !partition.log->damage.empty());
}

void IsrManager::shrink(Now now, Partition& partition, Replica replica) {
    LeaderReplicas& replicas = partition.role->leader().replicas;
    const auto change = [epoch = replicas.chosen().epoch, nonce = replicas.chosen().leader_nonce,
                         replica](const std::optional<PartitionRegister>& current) {
        return current ? remove_from_isr(*current, epoch, nonce, replica) : std::nullopt;
    };
    const auto next = change(replicas.chosen());
    if (!next || !proposer_.admit(partition)) return;
    ++counters_.isr_shrinks;
    replicas.on_isr_proposed(next->isr);
    proposer_.propose(now, partition, change);
}

void IsrManager::expand(Now now, Partition& partition, Replica replica) {
    LeaderRole& leader = partition.role->leader();
    LeaderReplicas& replicas = leader.replicas;
    // A forgotten replica becomes a candidate again with its next report.
    if (follows_with_other_log(leader, replica)) return replicas.forget(replica);
    if (cluster_.is_gone(now, replica.node)) {
        leader.followers.erase(replica.node);
        return replicas.forget(replica);
    }
    if (!cluster_.can_store(replica.node)) return replicas.forget(replica);
    const TopicDescription& topic = catalogue_.find(partition.id.topic)->description;
    if (!may_join(topic, partition, replica.node)) return replicas.forget(replica);
    const Epoch epoch = replicas.chosen().epoch;
    const std::uint64_t nonce = replicas.chosen().leader_nonce;
    const auto next = add_to_isr(replicas.chosen(), epoch, nonce, replica);
    if (!next || !proposer_.admit(partition)) return;
    ++counters_.isr_grows;
    replicas.on_isr_proposed(next->isr);
    const std::size_t all = target_of(topic, partition.id.partition).size();
    if (next->isr.size() >= all) partition.role->on_all_in_sync();
    proposer_.propose(now, partition, [epoch, nonce, all, replica](const auto& current) {
        return current ? add_to_isr(*current, epoch, nonce, replica, all) : std::nullopt;
    });
}

}  // namespace sedge::node
