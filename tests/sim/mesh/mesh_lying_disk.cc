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
#include "tests/sim/mesh/mesh_world.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kRetryPutBackUs = 300'000;
constexpr int kPutBackTries = 20;
// Long enough for every node to start and to compare its logs.
constexpr std::uint64_t kPeaceUs = 3'000'000;

}  // namespace

bool MeshWorld::was_only_voter(std::size_t index) const {
    const node::VoterSet voters = ledger_.voters_on(index);
    return voters.number == 0 || voters.voters == std::vector{ledger_.memory_of(index)};
}

void MeshWorld::take_backup(std::size_t victim) {
    if (was_only_voter(victim)) return;
    note(nodes_[victim]->name() + "'s disk is copied at commit " + std::to_string(nodes_[victim]->disk().commits()));
    ledger_.on_copied(victim);
    auto backup = std::make_shared<MeshBackup>(nodes_[victim]->backup());
    backup->votes = ledger_.votes_on(victim);
    backup->voters = ledger_.voters_on(victim);
    events_.schedule(clock_.now_us() + random_.magnitude(2'000, 8'000'000),
                     [this, victim, backup] { put_back(victim, backup, kPutBackTries); });
}

// Would every majority still find each vote that the victim loses?
bool MeshWorld::votes_survive_rollback(std::size_t victim, const MeshBackup& backup) const {
    std::set<std::size_t> others;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (i != victim) others.insert(i);
    }
    std::vector<node::VoterSet> configurations = ledger_.possible_voters(others);
    configurations.push_back(backup.voters);
    for (const auto& [key, ballot] : ledger_.votes_on(victim)) {
        const auto kept = backup.votes.find(key);
        if (kept != backup.votes.end() && kept->second >= ballot) continue;
        std::set<node::AcceptorId> holders;
        for (const std::size_t other : others) {
            const auto& votes = ledger_.votes_on(other);
            const auto held = votes.find(key);
            const bool is_reliable = !forgetful_.contains(ledger_.memory_of(other));
            if (held != votes.end() && held->second >= ballot && is_reliable) holders.insert(ledger_.memory_of(other));
        }
        if (!std::ranges::all_of(configurations, [&](const auto& each) { return each.is_quorum(holders); }))
            return false;
    }
    return true;
}

void MeshWorld::put_back(std::size_t victim, const std::shared_ptr<const MeshBackup>& backup, int tries) {
    if (calm_ || tries == 0 || nodes_[victim]->id() != backup->id) return;
    review_lie();
    bool votes_survive = votes_survive_rollback(victim, *backup);
    // Voters copy each other's votes from feature level 2 on.
    const auto is_upgraded = [](const auto& each) { return each->feature_level >= node::kFeatureLevel2; };
    const bool is_covered = votes_survive || std::ranges::all_of(nodes_, is_upgraded);
    // While a copy runs it may be the one that has gone on, and its disk goes with it.
    if (lie_ || double_ || in_peace() || !is_covered || !survives_loss_of(victim) || !voters_survive_loss_of(victim)) {
        events_.schedule(clock_.now_us() + kRetryPutBackUs,
                         [this, victim, backup, tries] { put_back(victim, backup, tries - 1); });
        return;
    }
    if (random_.one_in(2)) {
        mark("disks that lied at a power cut of all");
        cut_power_of_all();
    }
    if (nodes_[victim]->running()) end(victim, random_.one_in(2));
    // A write that was under way may have reached the disk as the node ended.
    votes_survive = votes_survive && votes_survive_rollback(victim, *backup);
    if (!votes_survive && !std::ranges::all_of(nodes_, is_upgraded)) return restart_later(victim);
    const bool needs_peace = !votes_survive || settings_.isr_wait_ms != UINT64_MAX;
    note(nodes_[victim]->name() + " is given its disk of commit " + std::to_string(backup->disk.commits()));
    mark("old disks put back");
    if (!votes_survive) mark("votes forgotten that no majority holds");
    begin_lie(victim, *backup);
    nodes_[victim]->put_back(*backup);
    known_topics_.on_old_disk(backup->id);
    if (users_) users_->on_old_disk(victim);
    ledger_.on_wiped(victim);
    if (needs_peace) return bring_everybody_back();
    restart_later(victim);
}

void MeshWorld::begin_lie(std::size_t victim, const MeshBackup& backup) {
    lie_ = Lie{victim, backup.id, nodes_[victim]->disk().commits(), {}};
    for (const auto& [partition, log] : backup.disk.log_ids()) {
        const MeshLog& lost = nodes_[victim]->disk().log(partition);
        lie_->logs[log] = lost.empty() ? 0 : lost.rbegin()->first + 1;
    }
}

// The lie is over once the node has been accepted, and its disk has caught up with all that it had before.
void MeshWorld::review_lie() {
    if (!lie_) return;
    const MeshNode& liar = *nodes_[lie_->node];
    if (liar.id() != lie_->id) return lie_.reset();  // its disk was replaced
    const node::RegisterValue* chosen = ledger_.chosen(node::life_key(node::NodeId{liar.id()}));
    const auto life = chosen == nullptr ? std::nullopt : node::decode_node_life(*chosen);
    if (!liar.running() || !life || life->nonce != liar.nonce() || life->memory != ledger_.memory_of(lie_->node))
        return;
    if (liar.disk().commits() < lie_->commits) return;
    const auto lags = [&](const node::Broker::PartitionView& view) {
        const auto lost = lie_->logs.find(view.log);
        return lost != lie_->logs.end() && view.high_watermark.value < lost->second;
    };
    if (std::ranges::none_of(liar.broker().partitions(), lags)) lie_.reset();
}

void MeshWorld::bring_everybody_back() {
    peace_until_us_ = clock_.now_us() + kPeaceUs;
    end_faults();
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (stopping_.contains(i)) end(i, false);
        restart_later(i, 50'000);
    }
}

}  // namespace sedge::sim
