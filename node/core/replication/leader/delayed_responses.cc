#include "node/core/replication/leader/delayed_responses.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/errors.h"

namespace sedge::node {
namespace {

Status may_be_deposed(const BrokerOptions& options) {
    return {ErrorCode::not_leader, node_name(options) +
                                       " cannot tell whether it still leads the partition, because neither its "
                                       "followers nor a majority of the voters answer; try again"};
}

}  // namespace

DelayedResponses::DelayedResponses(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster,
                                   Responder& responder, PartitionProposer& proposer, LeaderLease& lease,
                                   const ReplicaListeners& listeners, ReplicaCounters& counters)
    : options_(options),
      catalogue_(catalogue),
      cluster_(cluster),
      responder_(responder),
      proposer_(proposer),
      lease_(lease),
      listeners_(listeners),
      counters_(counters) {}

bool DelayedResponses::is_full(const LeaderRole& leader) {
    return leader.held.uncommitted.size() + leader.held.unconfirmed.size() >= mesh_limits::kMaxHeldAnswers;
}

// --- Delaying ---

void DelayedResponses::acknowledge(Now now, Partition& partition, const ConnectionId& to, std::uint64_t correlation_id,
                                   Acks acks, Offset end, const ProduceResponse& response, bool may_merge) {
    assert(partition.role->leads() && acks != Acks::none);
    LeaderRole& leader = partition.role->leader();
    enqueue(acks == Acks::all ? leader.held.uncommitted : leader.held.unconfirmed,
            {to, may_merge, correlation_id, end, response, now.monotonic_ms, leader.rounds.next()});
    // The records of a duplicate may be safe already.
    if (acks == Acks::all) return release_committed(partition);
    lease_.renew(now, partition);
    release_confirmed(now, partition);
}

void DelayedResponses::enqueue(std::deque<HeldAnswer>& queue, HeldAnswer delayed) {
    if (!queue.empty()) {
        HeldAnswer& last = queue.back();
        const bool is_next = last.correlation_id + last.response.count == delayed.correlation_id &&
                             last.response.offset + last.response.count == delayed.response.offset;
        // Merged responses time out together, so they must be of about the same age.
        const bool is_near = delayed.since_ms < last.since_ms + mesh_limits::kRoleTickMs;
        if (delayed.may_merge && last.may_merge && is_next && is_near && last.to == delayed.to) {
            ++last.response.count;
            last.end = delayed.end;
            last.round = delayed.round;
            ++counters_.merged_responses;
            return;
        }
        // A duplicate waits for the requests before it.
        delayed.end = std::max(delayed.end, last.end);
    }
    queue.push_back(std::move(delayed));
}

void DelayedResponses::reject(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Status status,
                              std::optional<Offset> next_offset) {
    assert(partition.role->leads());
    LeaderRole& leader = partition.role->leader();
    if (leader.held.refusals.size() >= mesh_limits::kMaxHeldRefusals) {
        return responder_.reject(to, correlation_id,
                                 {ErrorCode::busy, "too many requests wait for the replicas; try again"});
    }
    const std::uint64_t round = lease_.begin_round(partition);
    leader.held.refusals.push_back({to, correlation_id, std::move(status), next_offset, round});
    release_errors(leader);
}

void DelayedResponses::read(Now now, Partition& partition, HeldRead request) {
    assert(partition.role->leads());
    LeaderRole& leader = partition.role->leader();
    request.round = leader.rounds.next();
    request.since_ms = now.monotonic_ms;
    if (request.round <= lease_.confirmed_round(now, leader)) return request.serve();
    if (leader.held.reads.size() >= mesh_limits::kMaxHeldRefusals) {
        return responder_.reject(request.from, request.correlation_id,
                                 {ErrorCode::busy, "too many requests wait for the replicas; try again"});
    }
    lease_.renew(now, partition);
    if (leader.rounds.newest() < request.round) lease_.begin_round(partition);
    leader.held.reads.push_back(std::move(request));
}

// --- Releasing ---

void DelayedResponses::release_committed(Partition& partition) {
    LeaderRole& leader = partition.role->leader();
    const bool syncs = catalogue_.find(partition.id.topic)->description.config.sync;
    const auto copies = syncs ? static_cast<std::uint32_t>(leader.replicas.chosen().isr.size()) : 0;
    for (; !leader.held.uncommitted.empty() && leader.held.uncommitted.front().end <= partition.high_watermark;
         leader.held.uncommitted.pop_front()) {
        HeldAnswer& each = leader.held.uncommitted.front();
        each.response.durable_copies = copies;
        responder_.respond(each.to, each.correlation_id, each.response);
    }
}

void DelayedResponses::release_confirmed(Now now, Partition& partition) {
    LeaderRole& leader = partition.role->leader();
    release_errors(leader);
    if (!leader.held.reads.empty()) release_reads(now, leader);
    if (leader.held.unconfirmed.empty()) return;
    const std::uint64_t confirmed = lease_.confirmed_round(now, leader);
    const Offset durable_end = leader.replicas.own_end();
    for (; !leader.held.unconfirmed.empty(); leader.held.unconfirmed.pop_front()) {
        const HeldAnswer& each = leader.held.unconfirmed.front();
        if (each.end > durable_end || each.round > confirmed) return;
        responder_.respond(each.to, each.correlation_id, each.response);
    }
}

void DelayedResponses::release_errors(LeaderRole& leader) {
    if (leader.held.refusals.empty()) return;
    const std::uint64_t proven = lease_.proven_round(leader);
    for (; !leader.held.refusals.empty() && leader.held.refusals.front().round <= proven;
         leader.held.refusals.pop_front()) {
        HeldRefusal& each = leader.held.refusals.front();
        responder_.reject(each.to, each.correlation_id, std::move(each.status), each.next_offset);
    }
}

// Also ends the reads that have waited too long.
void DelayedResponses::release_reads(Now now, LeaderRole& leader) {
    const std::uint64_t proven = lease_.proven_round(leader);
    for (HeldRead& each : std::exchange(leader.held.reads, {})) {
        const std::uint64_t waited_ms = now.monotonic_ms - each.since_ms;
        if (each.round <= proven || (each.accepts_old_end && waited_ms >= mesh_limits::kSilenceMs)) {
            each.serve();
        } else if (waited_ms >= cluster_.request_timeout_ms()) {
            responder_.reject(each.from, each.correlation_id, may_be_deposed(options_));
        } else {
            leader.held.reads.push_back(std::move(each));
        }
    }
}

// --- Giving up ---

void DelayedResponses::review(Now now, Partition& partition) {
    expire(now, partition.role->leader());
    release_reads(now, partition.role->leader());
    const std::uint64_t waited_ms = longest_wait_for_proof_ms(now, partition);
    if (waited_ms < mesh_limits::kLeaseMs / 2) return;
    lease_.renew(now, partition);
    // The voters need two round trips, so on long links the followers usually confirm first.
    if (waited_ms < scaled_timeout_ms(0, cluster_.registers().quorum_round_trip_ms(), RoundTrips::retry)) return;
    if (!partition.role->candidacy.is_proposing()) proposer_.read(now, partition);
}

void DelayedResponses::expire(Now now, LeaderRole& leader) {
    const auto is_overdue = [&](std::uint64_t since_ms) {
        return now.monotonic_ms >= since_ms + cluster_.request_timeout_ms();
    };
    const auto expire_queue = [&](std::deque<HeldAnswer>& queue, const char* message) {
        for (; !queue.empty() && is_overdue(queue.front().since_ms); queue.pop_front()) {
            reject_unconfirmed(queue.front(), message);
        }
    };
    expire_queue(leader.held.uncommitted,
                 "the leader has the records, but not every in-sync replica stored them in time; they may still do so");
    expire_queue(leader.held.unconfirmed,
                 "the records are stored, but this node cannot tell whether it still leads; they may be lost");
    for (HeldRefusal& each : leader.held.refusals) {
        if (each.seen_ms == 0) each.seen_ms = now.monotonic_ms;
    }
    for (; !leader.held.refusals.empty() && is_overdue(leader.held.refusals.front().seen_ms);
         leader.held.refusals.pop_front()) {
        const HeldRefusal& each = leader.held.refusals.front();
        responder_.reject(each.to, each.correlation_id, may_be_deposed(options_));
    }
}

std::uint64_t DelayedResponses::longest_wait_for_proof_ms(Now now, const Partition& partition) const {
    const LeaderRole& leader = partition.role->leader();
    std::uint64_t since_ms = listeners_.lease_waiter->oldest_delayed_response_ms(partition.id).value_or(UINT64_MAX);
    if (!leader.held.unconfirmed.empty()) since_ms = std::min(since_ms, leader.held.unconfirmed.front().since_ms);
    if (!leader.held.refusals.empty()) since_ms = std::min(since_ms, leader.held.refusals.front().seen_ms);
    if (!leader.held.reads.empty()) since_ms = std::min(since_ms, leader.held.reads.front().since_ms);
    return now.monotonic_ms - std::min(since_ms, now.monotonic_ms);
}

void DelayedResponses::reject_all(Partition& partition) {
    LeaderRole& leader = partition.role->leader();
    const Status deposed{ErrorCode::not_leader,
                         node_name(options_) + " does not lead the partition any more; try again"};
    for (const HeldRefusal& each : std::exchange(leader.held.refusals, {}))
        responder_.reject(each.to, each.correlation_id, deposed);
    for (const HeldRead& each : std::exchange(leader.held.reads, {}))
        responder_.reject(each.from, each.correlation_id, deposed);
    const char* message = "the leader changed before the records were confirmed; they may be stored";
    for (const HeldAnswer& each : std::exchange(leader.held.uncommitted, {})) reject_unconfirmed(each, message);
    for (const HeldAnswer& each : std::exchange(leader.held.unconfirmed, {})) reject_unconfirmed(each, message);
}

// Errors do not merge, so each request gets its own.
void DelayedResponses::reject_unconfirmed(const HeldAnswer& delayed, const char* message) {
    for (std::uint32_t i = 0; i < delayed.response.count; ++i) {
        responder_.reject(delayed.to, delayed.correlation_id + i, {ErrorCode::unconfirmed, message});
    }
}

}  // namespace sedge::node
