#include "node/core/replication/leader/leadership_transfer.h"

#include <algorithm>
#include <cassert>
#include <string>

#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/placement.h"

namespace sedge::node {
namespace {

using Purpose = TransferState::Purpose;

// However long the links are, the node must leave before the event loop's limit for a shutdown.
constexpr std::uint64_t kMaxShutdownTransferMs = 20'000;
// A move needs its transfer, so it waits longer than kHandBackMs for slow disks, and tries again sooner.
constexpr std::uint64_t kMakeWayMs = 400, kMakeWayAgainMs = 2'000;

}  // namespace

LeadershipTransfer::LeadershipTransfer(const BrokerOptions& options, const Lifecycle& lifecycle,
                                       const Catalogue& catalogue, Cluster& cluster, const WriteQueue& writes,
                                       PartitionProposer& proposer, ReplicaCounters& counters)
    : options_(options),
      lifecycle_(lifecycle),
      catalogue_(catalogue),
      cluster_(cluster),
      writes_(writes),
      proposer_(proposer),
      counters_(counters) {}

// --- Disks ---

// The disk counts as full while the open segment still has capacity for the votes and epochs of the transfer.
void LeadershipTransfer::check_disk(Now now) {
    if (writes_.is_nearly_full()) return cluster_.set_own_disk_problem("full");
    cluster_.set_own_disk_problem(writes_.is_stalled(now, options_.replica_lag_ms) ? "stalled" : "");
}

void LeadershipTransfer::add_disk_problems(std::vector<HealthProblem>& all) const {
    for (const Member& each : cluster_.members()) {
        const std::string_view problem = label_of(each, kDiskLabel);
        // This node reports its own full disk elsewhere, in more detail.
        const bool is_reported = each.id == options_.node_id && writes_.segment().disk_full();
        if (!each.is_living() || problem.empty() || is_reported) continue;
        all.push_back(
            {"disk_" + std::string(problem), each.facts.name,
             "it leads nothing that another node can, and is not waited for, until its disk takes records again"});
    }
}

// --- Successors ---

bool LeadershipTransfer::is_successor(Now now, const Replica& replica) const {
    return replica.node != options_.node_id && cluster_.can_store(replica.node) && !cluster_.is_gone(now, replica.node);
}

bool LeadershipTransfer::has_successor(Now now, const PartitionRegister& chosen) const {
    return std::ranges::any_of(chosen.isr, [&](const Replica& each) { return is_successor(now, each); });
}

bool LeadershipTransfer::has_better_connected(Now now, const PartitionRegister& chosen) const {
    return std::ranges::any_of(chosen.isr, [&](const Replica& each) {
        return cluster_.broken_paths().reaches_more(each.node, options_.node_id) && is_successor(now, each);
    });
}

bool LeadershipTransfer::successors_have_all(Now now, const Partition& partition) const {
    const LeaderReplicas& replicas = partition.role->leader().replicas;
    return std::ranges::all_of(replicas.chosen().isr, [&](const Replica& each) {
        if (!is_successor(now, each) || cluster_.broken_paths().contains(options_.node_id, each.node)) return true;
        const auto known = replicas.followers().find(each);
        return known != replicas.followers().end() && known->second.end >= partition.end;
    });
}

// --- Transfers ---

// Records that arrive during a transfer would have to be sent again. If the transfer takes long, no majority of the
// voters responds, and the leader serves again.
bool LeadershipTransfer::takes_records(Now now, const LeaderRole& leader) const {
    if (leader.transfer.is_idle()) return true;
    return cluster_.can_store(options_.node_id) &&
           now.monotonic_ms >= leader.transfer.since_ms() +
                                   cluster_.links().slowest_timeout_ms(mesh_limits::kDrainMs, RoundTrips::stall);
}

// A leader that cannot store stays if no other replica can either, and rejects the records that do not fit.
void LeadershipTransfer::review(Now now, Partition& partition) {
    if (partition.role->candidacy.is_proposing()) return;
    LeaderRole& leader = partition.role->leader();
    TransferState& transfer = leader.transfer;
    const bool is_forced = cluster_.can_store(options_.node_id)
                               ? has_better_connected(now, leader.replicas.chosen()) && !partition.role->is_moving()
                               : has_successor(now, leader.replicas.chosen());
    if (!is_forced && transfer.purpose() == Purpose::none) return transfer.cancel();
    if (!is_forced && partition.has_lingering) return;  // LingeringProduces sees the purpose, and ends its round
    transfer.begin_draining(now.monotonic_ms);
    if (!successors_have_all(now, partition)) {
        const std::uint64_t optional_ms = transfer.purpose() == Purpose::move ? kMakeWayMs : mesh_limits::kHandBackMs;
        const std::uint64_t patience_ms = isr_timeout_ms(
            cluster_, leader.replicas.chosen(), is_forced ? mesh_limits::kDrainMs : optional_ms, RoundTrips::retry);
        if (now.monotonic_ms < transfer.since_ms() + patience_ms) return;
        if (!is_forced) return transfer.cancel();  // restore_preferred() tries again later
    }
    if (is_forced && !proposer_.admit(partition)) return;
    ++(is_forced ? counters_.resignations : counters_.handovers);
    resign(now, partition);
}

// Null unless it is another node, which is in sync and could lead.
const Member* LeadershipTransfer::ready_preferred_leader(const Topic& topic, const Partition& partition) const {
    const auto names = replicas_of(topic.description, partition.id.partition);
    if (names.empty() || names.front() == options_.node_name) return nullptr;
    const Member* preferred = cluster_.member(names.front());
    if (preferred == nullptr || preferred->state != MemberState::alive || !cluster_.can_store(preferred->id))
        return nullptr;
    if (cluster_.broken_paths().reaches_more(options_.node_id, preferred->id)) return nullptr;
    const auto& isr = partition.role->leader().replicas.chosen().isr;
    return std::ranges::count(isr, preferred->id, &Replica::node) > 0 ? preferred : nullptr;
}

void LeadershipTransfer::restore_preferred(Now now, const Topic& topic, Partition& partition) {
    ReplicaRole& role = *partition.role;
    TransferState& transfer = role.leader().transfer;
    if (role.candidacy.is_proposing() || !transfer.is_idle() || lifecycle_.is_shutting_down()) return;
    if (role.is_moving()) return;
    if (!transfer.owes_handover() && now.monotonic_ms < role.since_ms() + options_.restore_leader_ms) return;
    const Member* preferred = ready_preferred_leader(topic, partition);
    if (preferred == nullptr) return transfer.settle_handover();
    const std::uint64_t timeout_ms =
        cluster_.links().timeout_ms(preferred->id, mesh_limits::kDrainMs, RoundTrips::failure);
    if (!proposer_.pacer().admit_handover(now.monotonic_ms, partition.id, timeout_ms)) return;
    transfer.settle_handover();
    role.on_handover_tried(now.monotonic_ms);  // a failed transfer is not repeated at once
    transfer.request(Purpose::preferred_leader);
    review(now, partition);
}

void LeadershipTransfer::give_way(Now now, Partition& partition) {
    TransferState& transfer = partition.role->leader().transfer;
    if (!transfer.may_try_for_move(now.monotonic_ms) || lifecycle_.is_shutting_down()) return;
    const std::uint64_t timeout_ms = cluster_.links().slowest_timeout_ms(mesh_limits::kDrainMs, RoundTrips::failure);
    if (!proposer_.pacer().admit_handover(now.monotonic_ms, partition.id, timeout_ms)) return;
    transfer.request_for_move(now.monotonic_ms + kMakeWayAgainMs);
    review(now, partition);
}

void LeadershipTransfer::on_progress(Now now, Partition& partition) {
    if (partition.role->leader().transfer.purpose() != Purpose::none) review(now, partition);
    if (lifecycle_.is_shutting_down() && partition.role->chosen()->isr.size() > 1) resign_when_drained(now, partition);
}

void LeadershipTransfer::on_turn(Now now, Partition& partition) {
    review(now, partition);
    if (lifecycle_.is_shutting_down() && partition.role->chosen()->isr.size() > 1) resign_when_drained(now, partition);
}

void LeadershipTransfer::resign(Now now, Partition& partition) {
    assert(partition.role->has_leader_role() && !partition.role->candidacy.is_proposing());
    partition.role->leader().transfer.resign(now.monotonic_ms);
    proposer_.resign(now, partition, partition.role->epoch());
}

// --- Shutdown ---

// A successor would truncate the acks=leader records that it lacks. The node takes no more records, so the successors
// soon have all; but clients wait meanwhile, so the wait is short.
void LeadershipTransfer::resign_when_drained(Now now, Partition& partition) {
    if (partition.role->candidacy.is_proposing()) return;
    const bool is_late =
        now.monotonic_ms >= shutdown_began_ms_ + isr_timeout_ms(cluster_, *partition.role->chosen(),
                                                                mesh_limits::kHandBackMs, RoundTrips::retry);
    if ((is_late || successors_have_all(now, partition)) && proposer_.admit(partition)) resign(now, partition);
}

bool LeadershipTransfer::resign_all(Now now) {
    assert(lifecycle_.is_shutting_down());
    bool is_done = true;
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            const ReplicaRole* role = partition->role.get();
            if (role == nullptr || !role->has_leader_role() || role->chosen()->isr.size() < 2) continue;
            is_done = false;
            resign_when_drained(now, *partition);
        }
    }
    const std::uint64_t wait_ms = cluster_.links().slowest_timeout_ms(mesh_limits::kHandOverMs, RoundTrips::failure);
    return is_done || now.monotonic_ms >= shutdown_began_ms_ + std::min(wait_ms, kMaxShutdownTransferMs);
}

}  // namespace sedge::node
