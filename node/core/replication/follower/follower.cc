#include "node/core/replication/follower/follower.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/mesh_limits.h"
#include "node/core/cluster/stranded_nodes.h"
#include "node/core/log/compacted/batch_rewriter.h"
#include "node/core/log/compacted/compacted_copies.h"
#include "node/core/log/lost_batches.h"
#include "node/core/replication/own_replica.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kRetrySetAsideMs = 2'000;

// A leader that was elected uncleanly may have a restored log, so a copy of what it wrote without replicas may be a
// copy of other records.
Offset shared_end(const Partition& partition, const Chunk& chunk) {
    const auto compare = partition.role->chosen()->is_unclean ? common_end : common_end_with_leader;
    return compare(partition.lineage, partition.end, *chunk.lineage, chunk.end);
}

}  // namespace

Follower::Follower(const BrokerOptions& options, Catalogue& catalogue, Cluster& cluster, DiskReads& reads,
                   WriteQueue& writes, LogAppender& appender, CatchUp& catch_up, ReplicaOutbox& outbox,
                   const ReplicaListeners& listeners, ReplicaCounters& counters)
    : options_(options),
      catalogue_(catalogue),
      cluster_(cluster),
      disk_(reads),
      writes_(writes),
      appender_(appender),
      catch_up_(catch_up),
      outbox_(outbox),
      listeners_(listeners),
      counters_(counters),
      incoming_(options, catalogue, writes, appender) {}

// --- Messages to the leader ---

bool Follower::must_wait_for_refill(const Partition& partition) const {
    return partition.log->is_damaged && !listeners_.damage->may_refill(partition);
}

void Follower::request_records(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.is_epoch_durable() || !role.chosen() || role.chosen()->epoch != role.epoch() || role.chosen()->resigned)
        return;
    FollowerRole& follower = role.follower();
    // This follower would drop all records. It still sends the first request, which a restarted leader waits for.
    if (must_wait_for_refill(partition) && follower.was_answered()) return;
    if (IncomingCopies::is_waiting(now, partition)) return;
    follower.on_requested(now.monotonic_ms);
    outbox_.add_follow(role.chosen()->leader,
                       {partition.id, role.epoch(), partition.log->id, partition.end, partition.lineage});
}

void Follower::report_progress(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    assert(role.is_epoch_durable() && role.follower().is_storing());
    // Returning the round is a promise not to take over, which this node may be doing already.
    const bool takes_over = role.candidacy.is_proposing() || must_relieve(cluster_, role.chosen()->leader);
    const std::uint64_t round = takes_over ? 0 : role.follower().round();
    if (round != 0) role.candidacy.promise(now.monotonic_ms);
    outbox_.add_progress(role.chosen()->leader,
                         {partition.id, role.epoch(), partition.log->id, role.follower().durable_end(), partition.end,
                          round, role.placement()});
}

void Follower::on_log_durable(Now now, Partition& partition, Offset end) {
    FollowerRole& follower = partition.role->follower();
    follower.on_durable(std::min(end, partition.end));
    advance_high_watermark(now, partition);
    if (follower.is_storing()) {
        report_progress(now, partition);
    } else {
        request_records(now, partition);
    }
}

void Follower::review(Now now, Partition& partition) {
    FollowerRole& follower = partition.role->follower();
    // A leader that stops amid its records may be dead, and every producer waits until that is known.
    if (follower.take_silence(now.monotonic_ms))
        cluster_.membership().on_silence(now.monotonic_ms, partition.role->chosen()->leader);
    const std::uint64_t round_trip_ms = cluster_.links().round_trip_ms(partition.role->chosen()->leader);
    if (follower.is_request_due(now.monotonic_ms, round_trip_ms)) request_records(now, partition);
    appender_.tick_watermark(now, partition);
    incoming_.review(now, partition);
}

// --- Chunks from the leader ---

void Follower::on_chunk(Now now, NodeId leader, std::uint64_t nonce, const Chunk& chunk,
                        const std::vector<SharedBytes>& frames) {
    Partition* partition = catalogue_.find(chunk.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->has_follower_role()) return;
    ReplicaRole& role = *partition->role;
    if (chunk.epoch != role.epoch() || !role.is_epoch_durable()) return;
    if (role.chosen()->leader != leader || role.chosen()->leader_nonce != nonce) return;
    FollowerRole& follower = role.follower();
    follower.on_chunk(now.monotonic_ms, chunk, !frames.empty());
    if (IncomingCopies::is_waiting(now, *partition)) {
        // A report that names no log makes the leader stop sending until the next request.
        follower.suspend();
        return outbox_.add_progress(leader, {partition->id, role.epoch(), LogId{}, {}, {}, 0, role.placement()});
    }
    if (chunk.lineage && !on_history(now, *partition, chunk, frames)) return;
    if (follower.is_storing()) store_chunk(now, *partition, chunk, frames);
}

// Handles the response to a Follow. False if the rest of the chunk must be dropped.
bool Follower::on_history(Now now, Partition& partition, const Chunk& chunk, const std::vector<SharedBytes>& frames) {
    FollowerRole& follower = partition.role->follower();
    // The leader's retention passed this log's end while the two were partitioned.
    if (follower.has_rejoined() && chunk.start > partition.end) {
        follower.compare_again();
        begin_log(now, partition, chunk);
        return false;
    }
    // After rejoining, this log is a prefix of the leader's for the whole epoch. A late response to an earlier request
    // must not truncate it.
    if (follower.has_rejoined()) follower.resume();
    // The truncation and the declarations of lost records must be in one write. With the truncation alone, this log
    // would count as in sync too early.
    if (!frames.empty()) {
        std::size_t bytes = 0;
        for (const SharedBytes& frame : frames) bytes += frame.size();
        const std::uint64_t max_lost_batches = bytes / kBatchHeaderBytes + 1;
        if (!writes_.ensure_capacity(now, max_lost_batches * kLostBatchEntryBytes, RoomFor::upkeep).ok()) return false;
    }
    return follower.is_storing() || rejoin(now, partition, chunk);
}

// Makes this log a prefix of the leader's. False if that takes another request.
bool Follower::rejoin(Now now, Partition& partition, const Chunk& chunk) {
    if (must_wait_for_refill(partition)) return false;
    const ReplicaLog& log = *partition.log;
    const bool is_empty = partition.lineage.steps().empty();
    const Offset shared = is_empty ? chunk.end : shared_end(partition, chunk);
    // The chunk begins earlier if this log has a part of a range that the leader has declared lost.
    const Offset common = std::min({shared, partition.end, chunk.base});
    // Records that the leader's retention has passed are not worth a copy, unless the leader may never have had them.
    const Offset unshared = partition.is_unconfirmed() ? std::max(shared, partition.start)
                                                       : std::max({common, partition.start, chunk.start});
    if (!is_set_aside(partition, unshared)) return false;
    // Retention has passed the common end, or the leader's history lacks records that were committed here.
    // Rewritten batches were committed too, and cannot be cut in two.
    const Offset committed = std::max(partition.high_watermark, std::min(rewritten_to(partition), partition.end));
    const bool cannot_continue = common < std::max({chunk.start, partition.start, committed});
    // Producers and cursors are stored together with a new log id, so that no log joins the ISR without them.
    // The leader vouches only for those before its start.
    const bool knows_none = partition.producers.size() == 0 && partition.origins == nullptr;
    const bool lacks_producers = is_empty && (chunk.base > chunk.start || (knows_none && !chunk.producers.empty())) &&
                                 !partition.role->chosen()->in_sync(own_replica(options_, partition));
    if (log.is_damaged || cannot_continue || lacks_producers || (is_empty && chunk.base != partition.end)) {
        begin_log(now, partition, chunk);
        return false;
    }
    if (common < partition.end) {
        if (partition.role->candidacy.is_proposing()) return false;  // see begin_log()
        if (!writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::upkeep).ok()) return false;
        if (!appender_.truncate(partition, common)) return false;
        ++counters_.truncations;
    }
    if (log.seen_epoch < partition.role->epoch()) {
        if (writes_.ensure_capacity(now, kNumberEntryBytes, RoomFor::upkeep).ok())
            appender_.store_epoch(partition, partition.role->epoch());
        return false;
    }
    partition.role->follower().on_rejoined(partition.end);
    if (is_empty)
        partition.role->intact.on_copy_from_start(partition.role->placement(), own_replica(options_, partition));
    partition.role->comparison.on_rejoined(chunk.epoch, chunk.end);
    return true;
}

// True if the records from `from` on have been copied aside. Otherwise begins the copy. This node may be the last to
// have them, and acks=leader may have acknowledged them.
bool Follower::is_set_aside(Partition& partition, Offset from) {
    FollowerRole& follower = partition.role->follower();
    if (from >= partition.end || follower.has_set_aside(from)) return true;
    if (!follower.begin_setting_aside()) return false;
    const bool may_be_committed = from < partition.high_watermark || partition.role->chosen()->is_unclean;
    const std::string& topic = catalogue_.find(partition.id.topic)->description.name;
    const std::uint64_t id =
        disk_.start(KeepAside{0, partition.id, topic, from, partition.end, may_be_committed}, *this);
    copies_.emplace(id, SetAside{partition.id, partition.role->epoch(), from});
    return false;
}

void Follower::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    const auto entry = copies_.extract(read_id);
    assert(!entry.empty());
    const SetAside& copy = entry.mapped();
    Partition* partition = catalogue_.find(copy.partition);
    if (partition == nullptr || partition->role == nullptr) return;
    if (!partition->role->has_follower_role() || partition->role->epoch() != copy.epoch) return;
    FollowerRole& follower = partition->role->follower();
    if (result.outcome == ReadResult::Outcome::failed) {
        // The records stay in the log. The response to the next request leads to another attempt.
        follower.end_setting_aside(std::nullopt);
        return follower.postpone_request(now.monotonic_ms + kRetrySetAsideMs);
    }
    follower.end_setting_aside(copy.from);
    request_records(now, *partition);
}

// Once the new log is durable, the follower requests records under its new id. A log is neither replaced nor truncated
// while this node proposes to lead with it, because the register would then count the shortened log as in sync.
void Follower::begin_log(Now now, Partition& partition, const Chunk& chunk) {
    const Offset at = chunk.start;
    const std::uint64_t producer_bytes = chunk.producers.empty() ? 0 : journal_entry_bytes(chunk.producers.size());
    if (partition.role->candidacy.is_proposing()) return;
    if (!writes_.ensure_capacity(now, 2 * kNumberEntryBytes + producer_bytes, RoomFor::upkeep).ok()) return;
    if (partition.log->seen_epoch < partition.role->epoch()) appender_.store_epoch(partition, partition.role->epoch());
    appender_.begin_log(partition, at);
    if (producer_bytes > 0) appender_.copy_producers(partition, chunk.producers);
    writes_.release_when_durable({partition.id, at});
    partition.role->follower().on_log_begun(at);
    ++counters_.logs_made;
}

// --- Records ---

void Follower::store_chunk(Now now, Partition& partition, const Chunk& chunk, const std::vector<SharedBytes>& frames) {
    ReplicaRole& role = *partition.role;
    FollowerRole& follower = role.follower();
    const bool is_new_round = chunk.round > follower.round();
    const std::uint64_t round_before = follower.round();
    if (is_new_round) follower.set_round(chunk.round);
    Topic& topic = *catalogue_.find(partition.id.topic);
    const Offset end_before = partition.end;
    const bool is_only_news = frames.empty() && !chunk.lineage && chunk.high_watermark > follower.leader_watermark() &&
                              chunk.high_watermark == end_before;
    bool is_stored = chunk.base <= partition.end;
    if (is_stored && !frames.empty() && !accept_mark(now, partition, chunk)) return;
    for (const SharedBytes& frame : frames) is_stored = is_stored && store_frame(now, topic, partition, frame);
    const bool has_appended = partition.end != end_before;
    if (is_stored && has_appended && role.chosen()->in_sync(own_replica(options_, partition)))
        catch_up_.on_live_record(now.monotonic_ms);
    // A follower that cannot store must still learn what it may delete, or its disk would stay full.
    if (follower.is_storing()) follower.on_watermark(chunk.high_watermark);
    advance_high_watermark(now, partition);
    if (chunk.start > partition.start && chunk.start <= partition.high_watermark) {
        if (writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::deletion).ok()) {
            appender_.move_log_start(partition, chunk.start);
        } else {
            // Otherwise the partition would go quiet, and nothing would repeat the start.
            follower.set_round(round_before);
        }
    }
    // If the leader's log starts after this log's end, the response to a request begins this log anew.
    if (!is_stored || chunk.start > partition.end) {
        ++counters_.gaps;
        const std::uint64_t response_ms = cluster_.links().timeout_ms(
            partition.role->chosen()->leader,
            std::clamp(2 * follower.longest_gap_ms(), mesh_limits::kAskAgainMs, mesh_limits::kAskSilentMs),
            RoundTrips::prompt);
        if (now.monotonic_ms >= follower.requested_ms() + response_ms) request_records(now, partition);
        return;
    }
    // A heartbeat gets a response, so that the leader knows that its follower is alive and up to date. The news that
    // all is committed needs none.
    if (((!has_appended && !is_only_news) || is_new_round) && follower.is_storing()) report_progress(now, partition);
}

// Notes how the chunk's records were compacted. False if this log cannot take them: the leader may have removed a
// tombstone for a value that this log has, so the log begins anew.
bool Follower::accept_mark(Now now, Partition& partition, const Chunk& chunk) {
    if (!chunk.mark && partition.compacted == nullptr) return true;
    const CompactionMark leader = chunk.mark.value_or(CompactionMark{});
    const CompactionMark own = partition.compacted == nullptr ? CompactionMark{} : partition.compacted->mark;
    const bool is_empty = partition.lineage.steps().empty();
    const bool is_same_version = own.version == leader.version;
    FollowerRole& follower = partition.role->follower();
    if (!is_empty && !is_same_version && partition.end < leader.horizon) {
        follower.compare_again();
        begin_log(now, partition, chunk);
        return false;
    }
    CompactionMark next = is_empty ? leader : own;
    if (partition.end < leader.rewritten_to) next.rewritten_to = std::max(next.rewritten_to, leader.rewritten_to);
    // Below its horizon the log becomes a mixture that no other log is.
    if (!is_empty && !is_same_version && partition.end < own.horizon)
        next.version = Random(own.version ^ partition.log->id.value).next();
    if (next == own) return true;
    if (!writes_.ensure_capacity(now, journal_entry_bytes(kMaxCompactedLogBytes), RoomFor::records).ok()) {
        follower.suspend();
        return false;
    }
    appender_.store_mark(partition, next);
    return true;
}

// Appends the batches that this log lacks. False if they do not continue the log, or if the disk has no capacity.
bool Follower::store_frame(Now now, Topic& topic, Partition& partition, const SharedBytes& frame) {
    for (std::size_t at = 0; at < frame.size();) {
        const auto header = check_appended_batch(frame.view().subspan(at));
        if (!header.ok() || header->base_offset > partition.end || header->epoch > partition.role->epoch())
            return false;
        if (header->end_offset() > partition.end) {
            if (!incoming_.may_store(now, partition, header->size_bytes)) return false;
            // After a purge, a new log may begin inside a batch.
            const bool is_new = partition.start == partition.end && partition.lineage.steps().empty();
            if (header->epoch < partition.last_epoch && !(header->is_lost && header->epoch == Epoch{})) return false;
            if (header->base_offset < partition.end && !is_new) {
                if (header->is_lost || !store_tail(now, topic, partition, frame.part(at, header->size_bytes)))
                    return false;
            } else if (!appender_.append_replica_batch(now, topic, partition, frame, at, *header).ok()) {
                return false;
            }
        } else if (header->is_lost) {
            if (!declare_lost(now, partition, *header, frame.view().subspan(at, header->size_bytes))) return false;
        }
        at += header->size_bytes;
    }
    return true;
}

// This log ends inside a batch that the leader's compaction has merged.
bool Follower::store_tail(Now now, Topic& topic, Partition& partition, const SharedBytes& batch) {
    if (partition.end >= rewritten_to(partition)) return false;
    const std::vector<SharedBytes> tail = batch_tail(batch, partition.end);
    return !tail.empty() && std::ranges::all_of(tail, [&](const SharedBytes& each) {
        return appender_.append_replica_batch(now, topic, partition, each, 0, *read_batch_header(each.view())).ok();
    });
}

// The leader has declared records lost that this log has. False if the disk has no capacity; then the follower must
// repeat its request.
bool Follower::declare_lost(Now now, Partition& partition, const BatchHeader& lost, ByteView bytes) {
    if (lost.end_offset() <= partition.start) return true;
    if (partition.lost_until(std::max(lost.base_offset, partition.start))) return true;
    FollowerRole& follower = partition.role->follower();
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(bytes.size()), RoomFor::upkeep).ok()) {
        follower.suspend();
        return false;
    }
    appender_.declare_lost(partition, SharedBytes::copy_of(bytes));
    follower.on_rewritten_from(lost.base_offset);  // until the declaration is durable
    return true;
}

void Follower::advance_high_watermark(Now now, Partition& partition) {
    const FollowerRole& follower = partition.role->follower();
    if (follower.has_rejoined()) {
        partition.role->comparison.on_follower_progress(follower.durable_end(), follower.leader_watermark());
    }
    const Offset to = std::min({follower.leader_watermark(), follower.durable_end(), partition.end});
    if (to <= partition.high_watermark) return;
    partition.high_watermark = to;
    listeners_.high_watermark->on_high_watermark(now, partition);
}

}  // namespace sedge::node
