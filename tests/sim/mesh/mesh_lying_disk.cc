// A disk that loses writes which it had synced: a backup that is put back, or a disk that lied when the power failed.
//
// The preconditions state the promise and nothing else. In particular they never ask whether any node can notice the
// fault. The promise is that one such disk loses nothing if:
//  - another log of the ISR is whole, and returns within the wait for it;
//  - the votes that the disk lost are held by a majority of the other voters, or these voters are reachable when its
//    node starts;
//  - the disk does not go back to a time when its node was the only voter.
#include <algorithm>

#include "node/core/startup/node_life.h"
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_losses.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kRetryPutBackUs = 300'000;
constexpr int kPutBackTries = 20;
// Long enough for every node to start and to compare its logs.
constexpr std::uint64_t kPeaceUs = 3'000'000;

}  // namespace

bool MeshLosses::was_only_voter(std::size_t index) const {
    const node::VoterSet voters = world_.ledger.voters_on(index);
    return voters.number == 0 || voters.voters == std::vector{world_.ledger.memory_of(index)};
}

void MeshLosses::take_backup(std::size_t victim) {
    if (was_only_voter(victim)) return;
    world_.note(world_.nodes[victim]->name() + "'s disk is copied at commit " +
                std::to_string(world_.nodes[victim]->disk().commits()));
    world_.ledger.on_copied(victim);
    auto backup = std::make_shared<MeshBackup>(world_.nodes[victim]->backup());
    backup->votes = world_.ledger.votes_on(victim);
    backup->voters = world_.ledger.voters_on(victim);
    world_.events.schedule(world_.clock.now_us() + world_.random.magnitude(2'000, 8'000'000),
                           [this, victim, backup] { put_back(victim, backup, kPutBackTries); });
}

// Would every majority still find each vote that the victim loses?
bool MeshLosses::votes_survive_rollback(std::size_t victim, const MeshBackup& backup) const {
    std::set<std::size_t> others;
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        if (i != victim) others.insert(i);
    }
    std::vector<node::VoterSet> configurations = world_.ledger.possible_voters(others);
    configurations.push_back(backup.voters);
    for (const auto& [key, ballot] : world_.ledger.votes_on(victim)) {
        const auto kept = backup.votes.find(key);
        if (kept != backup.votes.end() && kept->second >= ballot) continue;
        std::set<node::AcceptorId> holders;
        for (const std::size_t other : others) {
            const auto& votes = world_.ledger.votes_on(other);
            const auto held = votes.find(key);
            const bool is_reliable = !forgetful_.contains(world_.ledger.memory_of(other));
            if (held != votes.end() && held->second >= ballot && is_reliable)
                holders.insert(world_.ledger.memory_of(other));
        }
        if (!std::ranges::all_of(configurations, [&](const auto& each) { return each.is_quorum(holders); }))
            return false;
    }
    return true;
}

void MeshLosses::put_back(std::size_t victim, const std::shared_ptr<const MeshBackup>& backup, int tries) {
    if (world_.calm || tries == 0 || world_.nodes[victim]->id() != backup->id) return;
    review_lie();
    bool votes_survive = votes_survive_rollback(victim, *backup);
    // While a copy runs it may be the one that has gone on, and its disk goes with it.
    if (world_.lie || world_.twin || world_.in_peace() || !survives_loss_of(victim) ||
        !voters_survive_loss_of(victim)) {
        world_.events.schedule(world_.clock.now_us() + kRetryPutBackUs,
                               [this, victim, backup, tries] { put_back(victim, backup, tries - 1); });
        return;
    }
    if (world_.random.one_in(2)) {
        world_.mark("disks that lied at a power cut of all");
        faults_.cut_power_of_all();
    }
    if (world_.nodes[victim]->running()) faults_.end(victim, world_.random.one_in(2));
    // A write that was under way may have reached the disk as the node ended.
    votes_survive = votes_survive && votes_survive_rollback(victim, *backup);
    const bool needs_peace = !votes_survive || world_.settings.isr_wait_ms != UINT64_MAX;
    world_.note(world_.nodes[victim]->name() + " is given its disk of commit " +
                std::to_string(backup->disk.commits()));
    world_.mark("old disks put back");
    if (!votes_survive) world_.mark("votes forgotten that no majority holds");
    begin_lie(victim, *backup);
    world_.nodes[victim]->put_back(*backup);
    world_.known_topics.on_old_disk(backup->id);
    if (world_.users) world_.users->on_old_disk(victim);
    world_.ledger.on_wiped(victim);
    if (needs_peace) return bring_everybody_back();
    faults_.restart_later(victim);
}

void MeshLosses::begin_lie(std::size_t victim, const MeshBackup& backup) {
    world_.lie = Lie{victim, backup.id, world_.nodes[victim]->disk().commits(), {}};
    for (const auto& [partition, log] : backup.disk.log_ids()) {
        const MeshLog& lost = world_.nodes[victim]->disk().log(partition);
        world_.lie->logs[log] = lost.empty() ? 0 : lost.rbegin()->first + 1;
    }
}

// The lie is over once the node has been accepted, and its disk has caught up with all that it had before.
void MeshLosses::review_lie() {
    if (!world_.lie) return;
    const MeshNode& liar = *world_.nodes[world_.lie->node];
    if (liar.id() != world_.lie->id) return world_.lie.reset();  // its disk was replaced
    const node::RegisterValue* chosen = world_.ledger.chosen(node::life_key(node::NodeId{liar.id()}));
    const auto life = chosen == nullptr ? std::nullopt : node::decode_node_life(*chosen);
    if (!liar.running() || !life || life->nonce != liar.nonce() ||
        life->memory != world_.ledger.memory_of(world_.lie->node))
        return;
    if (liar.disk().commits() < world_.lie->commits) return;
    const auto lags = [&](const node::Broker::PartitionView& view) {
        const auto lost = world_.lie->logs.find(view.log);
        return lost != world_.lie->logs.end() && view.high_watermark.value < lost->second;
    };
    if (std::ranges::none_of(liar.broker().partitions(), lags)) world_.lie.reset();
}

void MeshLosses::bring_everybody_back() {
    world_.peace_until_us = world_.clock.now_us() + kPeaceUs;
    faults_.end_faults();
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        if (world_.stopping.contains(i)) faults_.end(i, false);
        faults_.restart_later(i, 50'000);
    }
}

}  // namespace sedge::sim
