// Records that do not verify on the disk of their own leader (docs/replication.md).
//
// As long as another log may have them nothing is lost: the leader repairs them from there (log_repair.h). If its disk cannot do that, a log
// in sync leads on, and this one is filled again. A replica that is away is waited for. Where no living replica has them, followers stop at that
// place, and everybody is told: consumers by an error of its own, people by each node's health.
//
// Invariant: whether records are lost is decided by a user, once, and holds for all replicas. `sedge topic recover` has the leader begin an epoch
// (broker_recover.cc), and before it does anything else in that, it declares them lost. Whoever follows in this epoch or a later one takes
// that over before it counts, even if its disk has the records. So no two logs ever differ in what can be read.
#include <algorithm>

#include "node/core/broker_monitor.h"
#include "node/core/membership/gossip_message.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

std::string text_of(Offset from, Offset to) {
    return to == from + 1 ? std::to_string(from.value) : std::to_string(from.value) + "-" + std::to_string(to.value - 1);
}

}  // namespace

// --- What is known of it ---

void Broker::State::note_damage(Now now, Partition& partition, Offset from, Offset to) {
    auto& all = partition.log->damage;
    ReplicaLog::Damage found{from, std::max(to, from + 1), now.monotonic_ms};
    for (const ReplicaLog::Damage& each : all) {
        if (each.from <= found.from && found.to <= each.to) return;
        if (each.to <= found.from || found.to <= each.from) continue;
        found = {std::min(each.from, found.from), std::max(each.to, found.to), each.since_ms};
    }
    std::erase_if(all, [&](const ReplicaLog::Damage& each) { return each.from < found.to && found.from < each.to; });
    if (all.size() >= ReplicaLog::kMaxDamage) return;  // it is found again when some of these are dealt with
    // Only a leader can tell. What a follower found must not be given up if that follower leads after a recovery.
    found.is_elsewhere = !partition.role->leader || is_elsewhere(now, *partition.role->leader, found);
    all.insert(std::find_if(all.begin(), all.end(), [&](const ReplicaLog::Damage& each) { return each.from > found.from; }), found);
}

// Has a living follower what is damaged here? It shares this log's history up to where it asked to follow.
bool Broker::State::is_elsewhere(Now now, const LeaderRole& leader, const ReplicaLog::Damage& damage) const {
    if (damage.was_refused) return false;
    return std::any_of(leader.cursors.begin(), leader.cursors.end(),
                       [&](const auto& each) { return each.second.acknowledged >= damage.to && !is_gone(each.first, 0, now); });
}

bool Broker::State::is_awaited(Now now, const Partition& partition, const ReplicaLog::Damage& damage) const {
    const LeaderRole& leader = *partition.role->leader;
    if (is_elsewhere(now, leader, damage)) return true;
    const auto here = std::count_if(leader.cursors.begin(), leader.cursors.end(), [&](const auto& each) { return !is_gone(each.first, 0, now); });
    const bool are_all_here = static_cast<std::size_t>(here) + 1 >= catalogue.find(partition.id.topic)->description.replicas;
    return !are_all_here && now.monotonic_ms < std::max(damage.since_ms, partition.role->since_ms) + mesh_limits::kReplicaBackMs;
}

// A leader that cannot repair its damage in place resigns. If its disk is the reason, it begins its log anew as a follower, see rejoin().
// Only a log that its leader still hears of may take over: it may have been made anew too.
void Broker::State::leave_damaged(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.leader || role.is_asking) return;
    const bool needs_refill = std::ranges::any_of(partition.log->damage, &ReplicaLog::Damage::needs_refill);
    if (partition.log->damage.empty() || (!needs_refill && monitor->peers_are_upgraded())) return;
    const LeaderReplicas& replicas = role.leader->replicas;
    const auto& isr = replicas.chosen().isr;
    const bool has_successor = std::any_of(isr.begin(), isr.end(), [&](const Replica& each) {
        return each.node != options.node_id && replicas.followers().contains(each) && !is_gone(each.node, 0, now);
    });
    if (!has_successor) return;  // another one may come back
    partition.log->is_damaged = partition.log->is_damaged || needs_refill;
    resign_from(now, partition);
}

// --- A consumer meets it ---

// Clients go on at the next offset that they are given, so none is given here: whether to pass the records over is for their user to decide.
void Broker::State::refuse_damaged(Now now, const PendingFetch& fetch, Partition& partition) {
    const auto again = [&](const char* what) {
        refuse(fetch.from, fetch.correlation_id, {ErrorCode::not_leader, "the records at this offset are damaged on " + node_name() + "; " + what});
    };
    monitor->suspect_damage(partition, fetch.offset);
    if (!partition.role->leads()) return again("ask the partition's leader");
    leave_damaged(now, partition);
    const auto& all = partition.log->damage;
    const auto known = std::find_if(all.begin(), all.end(), [&](const ReplicaLog::Damage& each) { return each.from <= fetch.offset && fetch.offset < each.to; });
    if (known == all.end() || is_awaited(now, partition, *known)) return again("another replica may serve them soon: try again");
    const Topic& topic = *catalogue.find(partition.id.topic);
    refuse(fetch.from, fetch.correlation_id,
           {ErrorCode::damaged, "what follows can be read from offset " + std::to_string(known->to.value) + " on; " +
                                    advice_on_damage(topic, partition.id.partition, text_of(known->from, known->to), options.node_name)});
}

// --- People are told ---

void Broker::State::look_at_damage(Now now, const Topic& topic, Partition& partition, std::string& told) {
    // During an upgrade only a reader makes it resign: two damaged replicas would otherwise hand over to each other without end.
    if (monitor->peers_are_upgraded()) leave_damaged(now, partition);
    for (ReplicaLog::Damage& each : partition.log->damage) {
        each.is_elsewhere = is_elsewhere(now, *partition.role->leader, each);
        if (each.is_elsewhere) continue;
        const std::string place = topic.description.name + "/" + std::to_string(partition.id.partition.value) + ":" + text_of(each.from, each.to);
        if (told.size() + 1 + place.size() > gossip_limits::kMaxTextBytes) return;
        told += (told.empty() ? "" : ",") + place;
    }
}

std::string Broker::State::advice_on_damage(const Topic& topic, PartitionIndex partition, std::string_view offsets, std::string_view leader) const {
    std::string away;
    for (const std::string& name : replicas_of(topic.description, partition)) {
        const Member* there = member(name);
        if (there == nullptr || !there->is_living()) away += (away.empty() ? "" : ", ") + name;
    }
    return "offsets " + std::string(offsets) + " are damaged on node " + std::string(leader) + ", and no living replica has them. " +
           (away.empty() ? "" : "Start " + away + ", where they may be. ") + "To give them up: sedge topic recover " + topic.description.name + " -p " +
           std::to_string(partition.value) + " --damaged --accept-loss";
}

// As the leaders' labels tell: TOPIC/PARTITION:OFFSETS, with commas between.
void Broker::State::add_damage_problems(std::vector<HealthProblem>& all) const {
    if (mesh.membership == nullptr) return;
    for (const Member& each : mesh.membership->members()) {
        std::string_view places = each.is_living() ? label_of(each, kDamageLabel) : std::string_view();
        while (!places.empty()) {
            const std::string_view place = places.substr(0, places.find(','));
            places.remove_prefix(std::min(places.size(), place.size() + 1));
            const std::size_t slash = place.find('/'), colon = place.find(':');
            if (colon == place.npos || slash > colon) continue;
            const auto topic = catalogue.topics().find(place.substr(0, slash));
            if (topic == catalogue.topics().end()) continue;
            for (const auto& partition : topic->second->partitions)
                if (std::to_string(partition->id.partition.value) == place.substr(slash + 1, colon - slash - 1))
                    all.push_back({"records_damaged", std::string(place.substr(0, colon)),
                                   advice_on_damage(*topic->second, partition->id.partition, place.substr(colon + 1), each.facts.name)});
        }
    }
}

// --- They are given up ---

std::vector<SharedBytes> lost_batches(const Partition& partition, Offset from, Offset to) {
    std::vector<SharedBytes> out;
    const auto steps = partition.log->lineage.steps();
    while (from < to) {
        const auto next = std::find_if(steps.begin(), steps.end(), [from](const Lineage::Step& step) { return step.first > from; });
        const Offset end = std::min({to, next == steps.end() ? to : next->first, from + UINT32_MAX});
        Buffer batch = make_lost_batch(static_cast<std::uint32_t>(end - from));
        stamp_batch(batch, from, kNoAppendTime, partition.log->lineage.epoch_of(from).value_or(Epoch{}));
        out.push_back(SharedBytes::take(std::move(batch)));
        from = end;
    }
    return out;
}

void Broker::State::give_up(Partition& partition, SharedBytes lost_batch) {
    const auto lost = read_batch_header(lost_batch.view());
    partition.give_up(lost->base_offset, lost->end_offset());
    add_entry({EntryType::records_lost, partition.id, lost->base_offset, std::move(lost_batch)});
    turn_syncs = true;
    touch(partition);
}

// The leader tells of it in its answer to who wants to follow. False: there is no room, so it has to ask again.
bool Broker::State::give_up_as_leader_did(Now now, Partition& partition, const BatchHeader& lost, ByteView bytes) {
    if (lost.end_offset() <= partition.start || partition.lost_until(std::max(lost.base_offset, partition.start))) return true;
    FollowerRole& follower = *partition.role->follower;
    if (!make_room(now, SegmentBudget::entry_bytes(bytes.size()), RoomFor::upkeep).ok()) return follower.accepted = false;
    give_up(partition, SharedBytes::copy_of(bytes));
    follower.durable_end = std::min(follower.durable_end, lost.base_offset);  // until that is stored
    return true;
}

}  // namespace sedge::node
