// How a living leader hands over: to the preferred leader, once that is back; and when it cannot store for the time being, since its disk is
// full or does not answer (docs/replication.md). Such a node says so to everybody. It leaves the ISR of what it follows, and gives what it leads to a log
// of the ISR whose node can store. Once it can again it comes back like any replica that was behind.
#include <algorithm>

#include "node/core/broker_state.h"

namespace sedge::node {
namespace {

// "full", "stalled", or empty: it can store.
std::string_view disk_state(const Member& member) { return label_of(member, kDiskLabel); }

}  // namespace

void Broker::State::set_own_label(std::string_view key, std::string value) {
    if (label_of(mesh.membership->self(), key) == value) return;
    NodeFacts facts = mesh.membership->self().facts;
    std::erase_if(facts.labels, [key](const auto& label) { return label.first == key; });
    if (!value.empty() && facts.labels.size() < gossip_limits::kMaxLabels) facts.labels.emplace_back(key, std::move(value));
    mesh.membership->update_facts(std::move(facts));
}

void Broker::State::look_at_disk(Now now) {
    // While the open segment has some room left: what is needed to hand over and to vote must still be stored.
    const bool is_full = segment.disk_full() && segment.is_low(0);
    const bool is_stalled = !pending.empty() && now.monotonic_ms >= pending.front().since_ms + options.replica_lag_ms;
    const bool can_store = !is_full && !is_stalled;
    if (std::exchange(mesh.can_store, can_store) != can_store) set_own_label(kDiskLabel, can_store ? "" : is_full ? "full" : "stalled");
}

void Broker::State::note_full_disks(const std::vector<Member>& members) {
    mesh.cannot_store.clear();
    for (const Member& each : members)
        if (each.id != options.node_id && !disk_state(each).empty()) mesh.cannot_store.insert(each.id);
}

// A node with a full disk tells of it itself, with more to say; here is what the others know.
void Broker::State::add_disk_problems(std::vector<HealthProblem>& all) const {
    if (mesh.membership == nullptr) return;
    for (const Member& each : mesh.membership->members()) {
        const std::string_view state = disk_state(each);
        if (!each.is_living() || state.empty() || (each.id == options.node_id && segment.disk_full())) continue;
        all.push_back({"disk_" + std::string(state), each.facts.name,
                       "it leads nothing that another node can, and is not waited for, until its disk takes records again"});
    }
}

bool Broker::State::has_successor(Now now, const PartitionRegister& chosen) const {
    return std::any_of(chosen.isr.begin(), chosen.isr.end(), [&](const Replica& each) {
        return each.node != options.node_id && can_store(each.node) && !is_gone(each.node, 0, now);
    });
}

bool Broker::State::successors_have_all(Now now, const Partition& partition) const {
    const LeaderReplicas& replicas = partition.role->leader->replicas;
    const auto& isr = replicas.chosen().isr;
    return std::all_of(isr.begin(), isr.end(), [&](const Replica& each) {
        if (each.node == options.node_id || !can_store(each.node) || is_gone(each.node, 0, now)) return true;
        const auto known = replicas.followers().find(each);
        return known != replicas.followers().end() && known->second.end >= partition.end;
    });
}

// Not while another is to take over: what came now would have to be sent again. But when no majority of voters answers, the leader stays and
// serves.
bool Broker::State::takes_records(Now now, const LeaderRole& leader) const {
    return leader.gives_way_since_ms == 0 || (mesh.can_store && now.monotonic_ms >= leader.gives_way_since_ms + mesh_limits::kDrainMs);
}

// First the leader takes nothing new, so that the next one gets all that it has; then it resigns. Where nobody could do better it stays, and
// refuses what does not fit.
void Broker::State::give_way(Now now, Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    if (partition.role->is_asking) return;
    const PartitionRegister& chosen = leader.replicas.chosen();
    const bool must = !mesh.can_store && has_successor(now, chosen);
    const auto stay = [&] {
        leader.gives_way_since_ms = 0;
        leader.hands_back = false;
    };
    if (!must && !leader.hands_back) return stay();
    if (leader.gives_way_since_ms == 0) leader.gives_way_since_ms = now.monotonic_ms;
    const bool all_have_all = successors_have_all(now, partition);
    const std::uint64_t patience_ms = must ? mesh_limits::kDrainMs : mesh_limits::kHandBackMs;
    if (!all_have_all && now.monotonic_ms < leader.gives_way_since_ms + patience_ms) return;
    if (!all_have_all && !must) return stay();  // another time
    ++(must ? mesh.counters.resignations : mesh.counters.handovers);
    resign_from(now, partition);
}

}  // namespace sedge::node
