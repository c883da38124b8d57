// Losses that must not cost anything, since others have all that is lost: a disk that is gone for good, bits that flip. So whoever plans them
// has to know what may be chosen by now: the ledger of registers does.
#include <algorithm>

#include "node/core/log/partition_register.h"
#include "node/core/log/topic/topic_register.h"
#include "schema/record_batch.h"
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_losses.h"

namespace sedge::sim {

// Is this log there, whole, and with the batch that begins at the offset, if one is named? The same as on the disk of `except`: the end of a log that will
// be cut off may have another one there.
bool MeshLosses::has_intact_log(const PartitionId& partition, const node::Replica& replica, std::size_t except, std::optional<std::uint64_t> batch) const {
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        const MeshDisk& disk = world_.nodes[i]->disk();
        if (i == except || world_.nodes[i]->id() != replica.node.value || disk.log_id(partition) != replica.log.value) continue;
        if (world_.incomplete_logs.contains(replica.log.value) || (world_.lie && world_.lie->logs.contains(replica.log.value)) || disk.is_damaged(partition)) return false;
        if (!batch) return true;
        const MeshLog& log = disk.log(partition);
        const auto found = log.find(*batch);
        return found != log.end() && std::ranges::equal(found->second.view(), world_.nodes[except]->disk().log(partition).at(*batch).view());
    }
    return false;
}

// Whoever is found to be in sync: one of them has such a log.
bool MeshLosses::is_kept_elsewhere(const PartitionId& partition, std::size_t victim, std::optional<std::uint64_t> batch, bool must_stay) const {
    const auto stays = [&](const node::Replica& each) { return !must_stay || !world_.placement.may_drop(partition, "n" + std::to_string(each.node.value % 100)); };
    const auto possible = world_.ledger.possible(node::partition_key(partition));
    return std::all_of(possible.begin(), possible.end(), [&](const node::RegisterValue& value) {
        const auto held = node::decode_partition_register(value);
        return held && std::any_of(held->isr.begin(), held->isr.end(), [&](const auto& each) { return stays(each) && has_intact_log(partition, each, victim, batch); });
    });
}

bool MeshLosses::survives_loss_of(std::size_t victim) const {
    std::vector<MeshTopic> all = world_.topics;
    if (const auto groups = world_.placement.description(std::string(kGroupsTopic)))
        all.push_back({.name = groups->name, .replicas = node::ring_replicas_of(*groups)});
    for (const MeshTopic& topic : all) {
        const auto id = world_.known_topics.id_of(topic.name);
        if (!id) continue;
        const auto agreed = world_.placement.description(topic.name);
        for (std::uint32_t index = 0; index < (agreed ? agreed->partitions : topic.partitions); ++index) {
            const PartitionId partition{*id, PartitionIndex{index}};
            // A partition with one replica has no register until its first move.
            const auto possible = world_.ledger.possible(node::partition_key(partition));
            const bool is_sole = topic.replicas == 1 && std::ranges::all_of(possible, &node::RegisterValue::empty);
            if (is_sole ? world_.nodes[victim]->disk().has_held_records(partition) : !is_kept_elsewhere(partition, victim)) return false;
            // What is damaged on another disk may be whole on this one alone.
            const auto is_damaged = [&](const auto& node) { return node != world_.nodes[victim] && node->disk().is_damaged(partition); };
            if (std::ranges::any_of(world_.nodes, is_damaged)) return false;
        }
    }
    return true;
}

// Whichever voters are agreed on, enough of them keep their memories.
bool MeshLosses::voters_survive_loss_of(std::size_t victim) const {
    std::set<std::size_t> left;
    std::set<node::AcceptorId> memories;
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        if (i == victim) continue;
        left.insert(i);
        if (!forgetful_.contains(world_.ledger.memory_of(i)) && !(world_.lie && world_.lie->node == i)) memories.insert(world_.ledger.memory_of(i));
    }
    const auto possible = world_.ledger.possible_voters(left);
    return !possible.empty() && std::all_of(possible.begin(), possible.end(), [&](const auto& voters) { return voters.is_quorum(memories); });
}

// A part of the journal is damaged that nobody can do without.
void MeshLosses::damage_memory(std::size_t victim) {
    world_.mark("votes damaged");
    world_.note(world_.nodes[victim]->name() + " loses one of its votes");
    forgetful_.insert(world_.ledger.memory_of(victim));
    for (const auto& [partition, log] : world_.nodes[victim]->disk().log_ids()) world_.incomplete_logs.insert(log);
    world_.nodes[victim]->loses_promise = true;
    world_.known_topics.on_old_disk(world_.nodes[victim]->id());
    world_.ledger.on_copied(victim);  // before it is replaced, the silent acceptor may copy a vote that it had passed
    world_.ledger.on_wiped(victim);
    faults_.restart_later(victim);
}

void MeshLosses::wipe_somebody() {
    const std::size_t victim = world_.random.index(world_.nodes.size());
    // A copy whose original is replaced becomes a second node of that name, which only an operator can end.
    if (world_.twin && victim == world_.twin_of) return;
    if (world_.nodes[victim]->starts() == 0 || !survives_loss_of(victim) || !voters_survive_loss_of(victim)) return;
    if (world_.nodes[victim]->running()) faults_.end(victim, true);
    if (world_.random.one_in(3)) return damage_memory(victim);
    world_.nodes[victim]->wipe();
    world_.ledger.on_wiped(victim);
    world_.note(world_.nodes[victim]->name() + " loses its disk");
    world_.mark("wiped disks");
    faults_.restart_later(victim);
}

// In a batch that another node has too, in a log that is whole and in sync, and that no move under way is about to drop.
void MeshLosses::flip_bits() {
    const std::size_t victim = world_.random.index(world_.nodes.size());
    // A node with a budget may drop the other copy at any time.
    if (std::ranges::any_of(world_.nodes, [](const auto& each) { return each->budget.has_value(); })) return;
    MeshDisk& disk = world_.nodes[victim]->disk();
    for (const MeshTopic& topic : world_.topics) {
        const auto id = world_.known_topics.id_of(topic.name);
        if (!id || (topic.replicas == 1 && !world_.known_topics.expects_moves()) || !world_.random.one_in(2)) continue;
        const PartitionId partition{*id, PartitionIndex{static_cast<std::uint32_t>(world_.random.below(topic.partitions))}};
        const MeshLog& log = disk.log(partition);
        if (log.empty()) continue;
        const std::uint64_t batch = std::next(log.begin(), static_cast<std::ptrdiff_t>(world_.random.below(log.size())))->first;
        if (read_batch_header(log.at(batch).view())->is_lost) continue;  // no node reads a gap again
        // A compacted batch is committed, so any whole log in sync has its records.
        const PartitionId place = disk.place_of(partition, batch);
        const auto stored = batch_from(disk.log(place), batch);
        if (stored == disk.log(place).end()) continue;
        if (!is_kept_elsewhere(partition, victim, place == partition ? std::optional(batch) : std::nullopt, true) || !disk.damage(place, stored->first)) continue;
        if (world_.placement.may_be_moving(partition)) world_.mark("flipped bits during a move");
        if (topic.expires()) world_.mark("flipped bits where records expire");
        if (place != partition) world_.mark("flipped bits in compacted batches");
        world_.mark("flipped bits");
        world_.note("a bit flips on " + world_.nodes[victim]->name() + " at " + std::to_string(batch) + " of " + short_name(partition));
    }
}

// Of a leader who is alone in sync. What it has in memory is whole, so it may have to start again before anybody notices. One disk at a time: a log
// that is damaged is given up whole for one in sync, and what is damaged on that one was perhaps whole here.
void MeshLosses::damage_last() {
    const auto led = faults_.somebody_who_leads();
    if (!led || led->in_sync != 1) return;
    if (std::any_of(world_.nodes.begin(), world_.nodes.end(), [&](const auto& each) { return each->disk().is_damaged(led->partition); })) return;
    MeshDisk& disk = world_.nodes[led->node]->disk();
    const MeshLog& log = disk.log(led->partition);
    if (log.empty()) return;
    const std::uint64_t batch = std::next(log.begin(), static_cast<std::ptrdiff_t>(world_.random.below(log.size())))->first;
    if (read_batch_header(log.at(batch).view())->is_lost || !disk.damage(led->partition, batch)) return;
    world_.mark("last logs damaged");
    world_.note("a bit flips on " + world_.nodes[led->node]->name() + ", alone in sync, at " + std::to_string(batch) + " of " + short_name(led->partition));
    if (world_.random.one_in(2)) faults_.crash(led->node);
}

}  // namespace sedge::sim
