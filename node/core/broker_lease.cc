// What only the true leader may say (docs/replication.md). A leader that was paused or cut off does not know that another one has taken over. So some
// things it says only when it is sure that it still led after it was asked:
//  - acks=leader: a node that had been replaced before it was asked must not say that it has stored anything;
//  - refusals that blame the client: a sequence was skipped, an offset is out of range.
//
// A round is a number that goes to the followers with each chunk and comes back with their progress; it says when it began. A follower that
// answers promises not to take over for a while. As long as every log of the ISR has answered a round that began within the lease, which is
// shorter than the promise, nobody else leads, and the leader need not ask. Otherwise a round that began after the request must come back. When
// a replica is silent the voters are asked: a change, or a read, of the partition's register that comes through shows that this node led when
// it began. After a pause of this node the records that wait need a newer round: by then another one may lead that does not have them.
#include <algorithm>

#include "node/core/broker_state.h"

namespace sedge::node {
namespace {

// A round is the time in ms, shifted, and a count of those that began in it. When counting goes on without a look at the clock the time that
// it says is too early, which only makes the lease shorter.
constexpr int kRoundShift = 20;

std::uint64_t began_ms(std::uint64_t round) { return round >> kRoundShift; }

// The newest round that every log which may be in the ISR has answered.
std::uint64_t answered_round(const LeaderRole& leader, NodeId self) {
    std::uint64_t answered = leader.round;
    leader.replicas.for_each_in_sync([&](const Replica& each) {
        if (each.node == self) return;
        const auto cursor = leader.cursors.find(each.node);
        answered = cursor == leader.cursors.end() || cursor->second.log != each.log ? 0 : std::min(answered, cursor->second.round);
    });
    return answered;
}

bool is_alone(const LeaderRole& leader, NodeId self) {
    bool alone = true;
    leader.replicas.for_each_in_sync([&](const Replica& each) { alone = alone && each.node == self; });
    return alone;
}

}  // namespace

// For so long that others may have taken over.
bool Broker::State::was_paused(Now now) const { return now.monotonic_ms >= mesh.last_roles_ms + mesh_limits::kLeaseMs; }

bool Broker::State::has_lease(Now now, const LeaderRole& leader) const {
    if (leader.has_resigned) return false;
    const std::uint64_t answered = answered_round(leader, options.node_id);
    return is_alone(leader, options.node_id) || (answered != 0 && now.monotonic_ms < began_ms(answered) + mesh_limits::kLeaseMs);
}

// Begins a round, unless one has just begun.
void Broker::State::renew_lease(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    if (leader.cursors.empty() || now.monotonic_ms < began_ms(leader.round) + mesh_limits::kLeaseMs / 2) return;
    leader.round = std::max(leader.round + 1, now.monotonic_ms << kRoundShift);
    for (auto& [node, cursor] : leader.cursors) send_chunk(node, partition, cursor, cursor.next, {}, false);
}

void Broker::State::refuse_as_leader(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Status status,
                                     std::optional<Offset> next_offset) {
    LeaderRole& leader = *partition.role->leader;
    if (leader.refusals.size() >= mesh_limits::kMaxHeldRefusals)
        return refuse(to, correlation_id, {ErrorCode::busy, "too many requests wait for the replicas; try again"});
    leader.refusals.push_back({to, correlation_id, std::move(status), next_offset, ++leader.round});
    for (auto& [node, cursor] : leader.cursors) send_chunk(node, partition, cursor, cursor.next, {}, false);
    release_refusals(leader);
}

void Broker::State::release_refusals(LeaderRole& leader) {
    if (leader.refusals.empty()) return;
    const std::uint64_t confirmed = std::max(leader.voted_round, answered_round(leader, options.node_id));
    for (; !leader.refusals.empty() && leader.refusals.front().round <= confirmed; leader.refusals.pop_front()) {
        HeldRefusal& each = leader.refusals.front();
        refuse(each.to, each.correlation_id, std::move(each.status), each.next_offset);
    }
}

std::uint64_t Broker::State::confirmed_round(Now now, const LeaderRole& leader) const {
    if (has_lease(now, leader)) return UINT64_MAX;
    const std::uint64_t confirmed = std::max(leader.voted_round, answered_round(leader, options.node_id));
    return leader.has_resigned || was_paused(now) || confirmed <= leader.round_before_pause ? 0 : confirmed;
}

void Broker::State::release_confirmed(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    release_refusals(leader);
    if (leader.held_by_lease.empty()) return;
    const std::uint64_t confirmed = confirmed_round(now, leader);
    const Offset durable = leader.replicas.own_end();
    for (; !leader.held_by_lease.empty(); leader.held_by_lease.pop_front()) {
        const HeldAnswer& each = leader.held_by_lease.front();
        if (each.end > durable || each.round > confirmed) return;
        answer(each.to, each.correlation_id, each.response);
    }
}

// A change of the register has come through, or a read; it began with the round `asked_round`.
void Broker::State::on_register_read(Now now, Partition& partition, const std::optional<PartitionRegister>& read) {
    ReplicaRole& role = *partition.role;
    if (!role.leader || !read || read->epoch != role.epoch || read->leader_nonce != options.start_nonce || read->resigned) return;
    role.leader->voted_round = std::max(role.leader->voted_round, role.asked_round);
    release_confirmed(now, partition);
}

// Nothing waits for ever: an answer that is not confirmed in time is refused, and whoever asked knows that the records may be stored.
void Broker::State::tick_held(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    const auto is_overdue = [&](std::uint64_t since_ms) { return now.monotonic_ms >= since_ms + mesh_limits::kConfirmWithinMs; };
    const auto expire = [&](std::deque<HeldAnswer>& held, const char* what) {
        for (; !held.empty() && is_overdue(held.front().since_ms); held.pop_front()) refuse_answer(held.front(), {ErrorCode::unconfirmed, what});
    };
    expire(leader.held, "the leader has the records, but not every in-sync replica stored them in time; they may still do so");
    expire(leader.held_by_lease, "the records are stored, but this node cannot tell whether it still leads; they may be lost");
    for (HeldRefusal& each : leader.refusals)
        if (each.seen_ms == 0) each.seen_ms = now.monotonic_ms;
    for (; !leader.refusals.empty() && is_overdue(leader.refusals.front().seen_ms); leader.refusals.pop_front())
        refuse(leader.refusals.front().to, leader.refusals.front().correlation_id,
               {ErrorCode::not_leader, node_name() + " cannot tell whether it still leads the partition; try again"});

    const auto waits_since = [&](std::uint64_t since_ms) { return now.monotonic_ms >= since_ms + mesh_limits::kLeaseMs / 2; };
    const bool waits_long = (!leader.held_by_lease.empty() && waits_since(leader.held_by_lease.front().since_ms)) ||
                            (!leader.refusals.empty() && waits_since(leader.refusals.front().seen_ms)) ||
                            (partition.id == groups.log && !groups.held.empty() && waits_since(groups.held.front().since_ms));
    if (!waits_long) return;
    renew_lease(now, partition);
    if (!partition.role->is_asking) read_register(now, partition);
}

// A node that has just started may have promised before.
bool Broker::State::may_take_over(Now now, const ReplicaRole& role) {
    const std::uint64_t from_ms = std::max(role.promised_until_ms, mesh.started_ms + mesh_limits::kPromiseMs);
    if (role.chosen->resigned || now.monotonic_ms >= from_ms) return true;
    mesh.next_roles_ms = std::min(mesh.next_roles_ms, from_ms);
    return false;
}

}  // namespace sedge::node
