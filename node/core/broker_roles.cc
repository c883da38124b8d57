// Who leads a partition and who follows (docs/replication.md). The register decides; this node only proposes changes of it, and acts on what it
// knows to be chosen.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/base/log_entries.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

// The preferred node tries first, each of its neighbours a little later: so they do not outbid each other.
constexpr std::uint64_t kTurnMs = 50;

std::uint64_t place_of(const TopicDescription& topic, PartitionIndex partition, std::string_view node) {
    const auto names = replicas_of(topic, partition);
    return static_cast<std::uint64_t>(std::find(names.begin(), names.end(), node) - names.begin());
}

std::optional<PartitionRegister> decoded(const RegisterValue& value) {
    return value.empty() ? std::nullopt : decode_partition_register(value);
}

}  // namespace

void Broker::State::tick_roles(Now now) {
    look_at_disk(now);
    const bool is_after_pause = was_paused(now);
    mesh.last_roles_ms = now.monotonic_ms;
    // Who said that it cannot store takes that back, even when nothing with replicas is left here.
    const bool is_over = mesh.replicated_partitions == 0 && mesh.can_store;
    mesh.next_roles_ms = is_over ? UINT64_MAX : now.monotonic_ms + mesh_limits::kRoleTickMs;
    for (auto& [node, window] : mesh.windows) window.bytes = 0;
    mesh.uncommitted_batches = 0;
    mesh.is_cut_off = !has_majority(now);
    std::string damage;
    for (const auto& [name, topic] : catalogue.topics()) {
        if (topic->description.replicas < 2) continue;
        for (const auto& partition : topic->partitions) {
            if (partition->role == nullptr) continue;
            if (is_after_pause && partition->role->leader) partition->role->leader->round_before_pause = partition->role->leader->round;
            review(now, *partition);
            if (partition->role->leads()) tick_leader(now, *partition);
            if (partition->role->leads() && !partition->log->damage.empty()) look_at_damage(now, *topic, *partition, damage);
            if (partition->role->leads()) give_way(now, *partition);
            if (partition->role->leads()) restore_preferred(now, *topic, *partition);
            if (partition->role->follower) tick_follower(now, *partition);
            if (partition->role->follower) consider_recovery(now, *topic, *partition);
        }
    }
    set_own_label(kDamageLabel, std::move(damage));
}

// What should this node do for the partition, given what is chosen and who is alive?
void Broker::State::review(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    const Topic& topic = *catalogue.find(partition.id.topic);
    if (!segment.is_open() || mesh.registers->voters().number == 0 || !mesh.life.may_replicate()) return;
    if (!role.chosen) {
        if (role.is_asking || now.monotonic_ms < role.next_try_ms) return;
        // Who only asks outbids who proposes. So the others wait for the news, which come by themselves.
        if (partition.log->seen_epoch == Epoch{} && !comes_first(topic, partition)) {
            role.next_try_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
            if (role.ask_from_ms == 0) role.ask_from_ms = now.monotonic_ms + mesh_limits::kSilenceMs;
            if (now.monotonic_ms < role.ask_from_ms) return;
            role.ask_from_ms = 0;
            return read_register(now, partition);
        }
        return role.was_read ? propose_first_leader(now, topic, partition) : read_register(now, partition);
    }
    const PartitionRegister& chosen = *role.chosen;
    if (chosen.epoch < partition.log->seen_epoch) {  // old news: this node has acted in a newer epoch
        if (!role.is_asking && now.monotonic_ms >= role.next_try_ms) read_register(now, partition);
        return;
    }
    const bool is_mine = chosen.leader == options.node_id && chosen.leader_nonce == options.start_nonce && !chosen.resigned;
    if (role.epoch < chosen.epoch || (!role.leader && !role.follower)) {
        if (is_comparing(partition)) return compare_logs(now, topic, partition);
        if (is_mine)
            lead(now, topic, partition);
        else
            follow(now, partition);
    } else if (role.leader && chosen.resigned) {
        step_down(now, partition);
    } else if (role.leader && !role.is_asking) {
        // Not while a change is under way: what is known may be older than its outcome, and an addition counts until that is known.
        role.leader->replicas.on_chosen(chosen);
        advance(now, partition);
        change_isr(now, partition);
    }
    if (role.follower && !role.is_asking && now.monotonic_ms >= role.next_try_ms) try_take_over(now, topic, partition);
}

// --- Changes of the register ---

void Broker::State::change_register(Now now, Partition& partition,
                                    std::function<std::optional<PartitionRegister>(const std::optional<PartitionRegister>&)> change) {
    partition.role->is_asking = true;
    if (partition.role->leader) partition.role->asked_round = ++partition.role->leader->round;
    mesh.registers->change(
        now.monotonic_ms, partition_key(partition.id),
        [change = std::move(change)](const RegisterValue& current) -> std::optional<RegisterValue> {
            const auto next = change(decoded(current));
            if (!next) return std::nullopt;
            RegisterValue value;
            encode_partition_register(*next, value);
            return value;
        },
        [this, id = partition.id](const Registers::Outcome& outcome) {
            mesh.finished.emplace_back([this, id, value = outcome.chosen.value](Now later) {
                Partition* changed = catalogue.find(id);
                if (changed == nullptr || changed->role == nullptr) return;
                changed->role->is_asking = false;
                changed->role->was_read = true;
                on_register_read(later, *changed, decoded(value));
                // Meanwhile somebody else may have changed it again.
                const ChosenValue* known = mesh.registers->known(partition_key(id));
                apply_partition(later, id, known == nullptr ? value : known->value);
                if (!changed->role->chosen) review(later, *changed);
            });
        });
}

void Broker::State::read_register(Now now, Partition& partition) {
    partition.role->next_try_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
    change_register(now, partition, [](const auto&) { return std::nullopt; });
}

// Of those that keep it, as far as they live.
bool Broker::State::comes_first(const Topic& topic, const Partition& partition) const {
    for (const std::string& name : replicas_of(topic.description, partition.id.partition)) {
        if (name == options.node_name) return true;
        const Member* other = member(name);
        if (other != nullptr && other->state == MemberState::alive) return false;
    }
    return false;
}

// Nobody has ever led this partition: its log is empty everywhere. The preferred node founds it, or who comes next.
void Broker::State::propose_first_leader(Now now, const Topic& topic, Partition& partition) {
    if (!partition.role->epoch_durable) return;  // a log that is agreed on must not be lost with the power
    if (!comes_first(topic, partition)) {
        partition.role->next_try_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
        partition.role->was_read = false;
        return;
    }
    partition.role->next_try_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
    change_register(now, partition, [self = replica_here(partition), nonce = options.start_nonce](const auto& current) {
        return found_partition(current, self, nonce);
    });
}

bool Broker::State::is_gone(NodeId node, std::uint64_t nonce, Now now) const {
    const Member* known = member(node);
    if (known == nullptr) return now.monotonic_ms >= mesh.started_ms + mesh_limits::kUnknownIsDeadMs;
    if (!known->is_living()) return true;
    return nonce != 0 && known->facts.start_nonce != nonce;  // another start of it does not lead in this epoch
}

void Broker::State::try_take_over(Now now, const Topic& topic, Partition& partition) {
    const PartitionRegister& chosen = *partition.role->chosen;
    const Replica self = replica_here(partition);
    if (shutting_down || !chosen.in_sync(self) || partition.role->comparison.stands_back(now.monotonic_ms)) return;
    // Who cannot store the new epoch would win it and never lead.
    if (!segment.fits(turn_entry_bytes + SegmentBudget::entry_bytes(8), RoomFor::upkeep) && !segment.can_roll(RoomFor::upkeep)) return;
    if (partition.log->is_damaged && chosen.isr.size() > 1) return;  // others may have what is missing here
    // Another one first; but a leader that only serves readers is better than none.
    const bool is_urgent = now.monotonic_ms >= partition.role->follower->heard_ms + mesh_limits::kSilenceMs;
    if ((!mesh.can_store || !partition.log->damage.empty()) && has_successor(now, chosen) && !is_urgent) return;
    const bool was_leader = chosen.leader == options.node_id;
    const bool own_restart = was_leader && chosen.leader_nonce != options.start_nonce;
    if (!own_restart && !chosen.resigned && !is_gone(chosen.leader, chosen.leader_nonce, now)) return;
    if (!may_take_over(now, *partition.role)) return;
    // Who has just given it up comes last: it did so for somebody else.
    const std::uint64_t place =
        was_leader ? topic.description.replicas : place_of(topic.description, partition.id.partition, options.node_name);
    if (partition.role->next_try_ms == 0 && place > 0 && !own_restart) {  // the first sight of it
        partition.role->next_try_ms = now.monotonic_ms + place * kTurnMs;
        mesh.next_roles_ms = std::min(mesh.next_roles_ms, partition.role->next_try_ms);
        return;
    }
    partition.role->next_try_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
    ++mesh.counters.elections;
    change_register(now, partition, [this, self, now, nonce = options.start_nonce, evidence = partition.role->comparison](const auto& current) {
        if (!current) return std::optional<PartitionRegister>();
        const auto is_dead = [&](NodeId node) { return is_gone(node, node == current->leader ? current->leader_nonce : 0, now); };
        return take_over(*current, self, nonce, is_dead, !evidence.is_complete_through(current->epoch));
    });
}

namespace {

// Its node follows with another log: this one was lost with an older disk.
bool is_replaced(const LeaderRole& leader, const Replica& replica) {
    const auto cursor = leader.cursors.find(replica.node);
    return cursor != leader.cursors.end() && cursor->second.log != replica.log;
}

}  // namespace

// The leader takes into the ISR who has caught up, and puts out who is dead or lags.
void Broker::State::change_isr(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.leads() || role.is_asking || role.leader->replicas.change_in_flight()) return;
    LeaderReplicas& replicas = role.leader->replicas;
    const PartitionRegister& chosen = replicas.chosen();
    const Epoch epoch = chosen.epoch;
    const std::uint64_t nonce = chosen.leader_nonce;
    if (chosen.begins_at && replicas.own_end() >= *chosen.begins_at)
        return change_register(now, partition, [epoch, nonce](const auto& current) {
            return current ? begun(*current, epoch, nonce) : std::nullopt;
        });
    std::optional<Replica> out;
    // Who cannot store holds the others up; but when nobody can, all wait for room.
    for (const Replica& each : chosen.isr)
        if (each.node != options.node_id &&
            (is_gone(each.node, 0, now) || is_replaced(*role.leader, each) || (mesh.can_store && !can_store(each.node))))
            out = each;
    if (!out) out = replicas.lagging(now.monotonic_ms, options.replica_lag_ms);
    if (out) {
        const auto next = remove_from_isr(chosen, epoch, nonce, *out);
        if (!next) return;
        ++mesh.counters.isr_shrinks;
        replicas.on_isr_proposed(next->isr);
        return change_register(now, partition, [epoch, nonce, gone = *out](const auto& current) {
            return current ? remove_from_isr(*current, epoch, nonce, gone) : std::nullopt;
        });
    }
    const auto in = replicas.ready_to_join(now.monotonic_ms, options.replica_lag_ms);
    if (!in) return;
    if (is_replaced(*role.leader, *in)) return replicas.forget(*in);
    if (is_gone(in->node, 0, now)) {
        role.leader->cursors.erase(in->node);
        return replicas.forget(*in);
    }
    if (!can_store(in->node)) return replicas.forget(*in);  // until it reports again
    const auto next = add_to_isr(chosen, epoch, nonce, *in);
    if (!next) return;
    ++mesh.counters.isr_grows;
    replicas.on_isr_proposed(next->isr);
    const std::size_t all = catalogue.find(partition.id.topic)->description.replicas;
    if (next->isr.size() >= all) role.was_unclean = false;
    change_register(now, partition, [epoch, nonce, all, added = *in](const auto& current) {
        return current ? add_to_isr(*current, epoch, nonce, added, all) : std::nullopt;
    });
}

// --- Roles ---

namespace {

// The epoch is stored before anything is done in it (docs/replication.md).
JournalEntry epoch_entry(const Partition& partition, Epoch epoch) {
    return {EntryType::epoch_seen, partition.id, {}, encode_number(epoch.value)};
}

}  // namespace

void Broker::State::lead(Now now, const Topic& topic, Partition& partition) {
    step_down(now, partition);
    ReplicaRole& role = *partition.role;
    // A loss was accepted: of what is missing at the end, and of what does not verify here and nobody else has.
    std::vector<SharedBytes> lost;
    for (const ReplicaLog::Damage& each : partition.log->damage)
        if (role.chosen->begins_at && !each.is_elsewhere)
            for (SharedBytes& batch : lost_batches(partition, each.from, each.to)) lost.push_back(std::move(batch));
    const std::uint64_t lost_bytes = role.chosen->begins_at ? SegmentBudget::entry_bytes(kBatchHeaderBytes + 1) * (lost.size() + 1) : 0;
    if (!make_room(now, SegmentBudget::entry_bytes(8) + lost_bytes, RoomFor::upkeep).ok()) return;
    role.epoch = role.chosen->epoch;
    role.epoch_durable = false;
    role.since_ms = now.monotonic_ms;
    role.next_try_ms = role.asked_round = 0;
    role.follower.reset();
    role.comparison.trust();
    partition.log->seen_epoch = role.epoch;
    add_entry(epoch_entry(partition, role.epoch));
    turn_syncs = true;
    touch(partition);
    if (role.chosen->begins_at) append_lost(partition, *role.chosen->begins_at);
    for (SharedBytes& batch : lost) give_up(partition, std::move(batch));
    role.leader.emplace(LeaderReplicas(replica_here(partition), *role.chosen, partition.high_watermark, partition.end,
                                       topic.description.config.min_insync, now.monotonic_ms));
}

void Broker::State::follow(Now now, Partition& partition) {
    step_down(now, partition);
    if (!make_room(now, SegmentBudget::entry_bytes(8), RoomFor::upkeep).ok()) return;
    ReplicaRole& role = *partition.role;
    role.epoch = role.chosen->epoch;
    role.epoch_durable = false;
    role.next_try_ms = 0;
    role.was_unclean = false;
    role.follower.emplace();
    role.follower->heard_ms = now.monotonic_ms;
    partition.log->seen_epoch = role.epoch;
    add_entry(epoch_entry(partition, role.epoch));
    turn_syncs = true;
    touch(partition);
}

// Leads no more: whoever waits is told, and asks the next leader.
void Broker::State::step_down(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.leader) return;
    close_batch(now, partition);
    refuse_held(partition);
    role.next_try_ms = 0;
    role.leader.reset();
    role.follower.emplace();
    role.follower->heard_ms = now.monotonic_ms;
    role.follower->durable_end = partition.high_watermark;
}

// After a failover the preferred leader, once it has been in sync for a while, gets its partition back, so that leaders stay spread.
void Broker::State::restore_preferred(Now now, const Topic& topic, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (role.is_asking || role.leader->gives_way_since_ms != 0 || shutting_down) return;
    if (now.monotonic_ms < role.since_ms + options.restore_leader_ms) return;
    const auto names = replicas_of(topic.description, partition.id.partition);
    const Member* preferred = names.empty() || names.front() == options.node_name ? nullptr : member(names.front());
    if (preferred == nullptr || preferred->state != MemberState::alive || !can_store(preferred->id)) return;
    const auto& isr = role.leader->replicas.chosen().isr;
    const bool in_sync = std::any_of(isr.begin(), isr.end(), [&](const Replica& each) { return each.node == preferred->id; });
    if (!in_sync) return;
    role.since_ms = now.monotonic_ms;  // if it does not take it, not again at once
    role.leader->hands_back = true;
    give_way(now, partition);
}

void Broker::State::resign_from(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    leader.has_resigned = true;
    if (leader.gives_way_since_ms == 0) leader.gives_way_since_ms = now.monotonic_ms;
    change_register(now, partition, [epoch = partition.role->epoch, nonce = options.start_nonce](const auto& current) {
        return current ? resign(*current, epoch, nonce) : std::nullopt;
    });
}

// Nothing new is taken any more, so the others soon have all; an acks=1 record that they lack would be cut off. But clients wait meanwhile.
void Broker::State::resign_when_drained(Now now, Partition& partition) {
    const bool is_late = now.monotonic_ms + mesh_limits::kHandOverMs >= mesh.leave_by_ms + mesh_limits::kHandBackMs;
    if (!partition.role->is_asking && (is_late || successors_have_all(now, partition))) resign_from(now, partition);
}

// A clean end hands leadership over first. True once nothing is led any more that another could lead.
bool Broker::State::resign_all(Now now) {
    bool done = true;
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            if (partition->role == nullptr || !partition->role->leader) continue;
            ReplicaRole& role = *partition->role;
            if (role.chosen->isr.size() < 2) continue;
            done = false;
            resign_when_drained(now, *partition);
        }
    }
    return done;
}

void Broker::State::hand_over(Now now) {
    if (mesh.has_left || (!resign_all(now) && now.monotonic_ms < mesh.leave_by_ms)) return;
    mesh.has_left = true;
    store_clean_end(now);
    mesh.membership->leave();
}

}  // namespace sedge::node
