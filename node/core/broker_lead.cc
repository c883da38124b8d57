// A leader and its followers: what they are sent, what they have, and what is committed by it (docs/replication.md).
#include <algorithm>

#include "node/core/broker_monitor.h"
#include "node/core/base/frames.h"
#include "node/core/base/log_entries.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

// An outbox goes when it has so many: the last chunk may add as many once more, less one, and the envelope still fits.
constexpr std::size_t kMostChunkFrames = limits::kMaxFramesPerMessage / 2;
constexpr std::size_t kMostStepBytes = 16;  // of a lineage, as it is sent

}  // namespace

// A write of this log is stored as the topic asked for.
void Broker::State::on_written(Now now, Partition& partition, const WrittenEnd& written) {
    ReplicaRole& role = *partition.role;
    if (written.epoch != role.epoch) return;  // what an earlier role wrote; the present one counts from its own first write
    role.epoch_durable = true;
    if (role.leader) {
        role.leader->replicas.on_own_durable(written.end);
        queue_stream(partition);  // a follower may wait for what can be read only now
        for (const auto& [from, follow] : std::exchange(role.early, {})) on_follow(now, from, follow);
        advance(now, partition);
        release_confirmed(now, partition);
        change_isr(now, partition);
    } else if (role.follower) {
        role.follower->durable_end = std::max(role.follower->durable_end, std::min(written.end, partition.end));
        follow_watermark(now, partition);
        if (role.follower->accepted)
            report_progress(now, partition);
        else
            ask_to_follow(now, partition);
    } else {
        review(now, partition);  // a new log
    }
}

// --- Followers ---

void Broker::State::on_follow(Now now, NodeId from, const Follow& follow) {
    Partition* partition = catalogue.find(follow.partition);
    if (partition == nullptr || partition->role == nullptr) return;
    ReplicaRole& role = *partition->role;
    const Topic& topic = *catalogue.find(partition->id.topic);
    if (!keeps(topic.description, partition->id.partition, name_of(from))) return;
    if (follow.epoch > role.epoch || (role.leader && follow.epoch == role.epoch && !role.epoch_durable)) {
        // It may know sooner than this node who leads. If it had to ask again all producers would wait for that.
        role.early.insert_or_assign(from, follow);
        if (is_comparing(*partition)) review(now, *partition);
        return;
    }
    if (!role.leader || follow.epoch < role.epoch) return;  // it has old news
    close_batch(now, *partition);
    FollowerCursor& cursor = role.leader->cursors[from];
    const Offset common = rejoin_point(partition->log->lineage, partition->start, partition->end, follow.lineage, follow.end);
    // Does it ask again because the answer takes long? On a slow link a second copy of the records would only make that worse.
    const bool has_waited = now.monotonic_ms >= cursor.heard_ms + mesh_limits::kAskAgainMs / 2;
    const bool is_on_its_way = has_waited && !cursor.in_flight.empty() && !cursor.has_answered && cursor.acknowledged == common &&
                               cursor.log == follow.log && cursor.asked_by == mesh.asked_by[from] && partition->log->lost.empty();
    if (is_on_its_way) {
        const Offset next = std::exchange(cursor.next, common);
        send_chunk(from, *partition, cursor, common, {}, true);
        cursor.next = next;
        return;
    }
    // A follower that has restarted may have lost what it acknowledged before.
    if (cursor.asked_by != mesh.asked_by[from]) role.leader->replicas.on_follower_restarted({from, follow.log}, common);
    const bool reading = cursor.reading;
    const std::uint64_t resend_after_ms = std::max(cursor.resend_after_ms, mesh_limits::kResendMs);
    cursor = {};
    cursor.reading = reading;  // its answer will not fit, and be dropped
    cursor.resend_after_ms = resend_after_ms;
    cursor.log = follow.log;
    cursor.asked_by = mesh.asked_by[from];
    cursor.heard_ms = now.monotonic_ms;
    cursor.next = common;
    // Lost records below that are lost there, too: it is told of them before it counts. It begins with a whole batch of them, or behind.
    std::vector<SharedBytes> lost;
    for (const ReplicaLog::Lost& each : partition->log->lost) {
        if (each.from < cursor.next && cursor.next < each.to) cursor.next = each.from;
        if (each.to > cursor.next) break;
        for (SharedBytes& batch : lost_batches(*partition, each.from, each.to)) lost.push_back(std::move(batch));
    }
    cursor.acknowledged = cursor.next;
    send_chunk(from, *partition, cursor, cursor.next, join_frames(std::move(lost), 1), true);
    queue_stream(*partition);
}

void Broker::State::on_progress(Now now, NodeId from, const Progress& progress) {
    Partition* partition = catalogue.find(progress.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->leads()) return;
    ReplicaRole& role = *partition->role;
    if (progress.epoch != role.epoch || progress.end > partition->end) return;
    const auto found = role.leader->cursors.find(from);
    if (found == role.leader->cursors.end()) return;
    if (found->second.log != progress.log) {
        // The follower has begun another log, and its questions came in the wrong order. It asks again once it is sent nothing.
        mesh.catch_up.end(now.monotonic_ms, {from, partition->id});
        role.leader->cursors.erase(found);
        return;
    }
    FollowerCursor& cursor = found->second;
    cursor.heard_ms = now.monotonic_ms;
    cursor.has_answered = true;
    cursor.round = std::max(cursor.round, progress.round);
    cursor.acknowledged = std::max(cursor.acknowledged, progress.end);
    while (!cursor.in_flight.empty() && cursor.in_flight.front().end <= progress.end) {
        cursor.resend_after_ms = std::max(cursor.resend_after_ms - cursor.resend_after_ms / 16, mesh_limits::kResendMs);
        on_room_at(from, cursor.in_flight.front().bytes);
        cursor.in_flight_bytes -= cursor.in_flight.front().bytes;
        cursor.in_flight.pop_front();
    }
    if (cursor.in_flight.empty() && !cursor.reading) mesh.catch_up.end(now.monotonic_ms, {from, partition->id});
    role.leader->replicas.on_follower_durable(now.monotonic_ms, {from, progress.log}, progress.end);
    advance(now, *partition);
    release_confirmed(now, *partition);
    // Clients need not wait for the next tick.
    if (role.leader->hands_back) give_way(now, *partition);
    if (shutting_down && role.chosen->isr.size() > 1) resign_when_drained(now, *partition);
    if (cursor.next < partition->end) queue_stream(*partition);
    change_isr(now, *partition);  // last: it may forget the cursor
}

// --- The stream ---

void Broker::State::queue_stream(Partition& partition) {
    if (std::exchange(partition.role->is_queued, true)) return;
    mesh.to_stream.push_back(partition.id);
}

// Beside the turn's own write: a follower stores the records while this node does.
void Broker::State::stream(Now now) {
    for (const PartitionId& id : std::exchange(mesh.to_stream, {})) {
        Partition* partition = catalogue.find(id);
        if (partition == nullptr || partition->role == nullptr) continue;
        partition->role->is_queued = false;
        if (!partition->role->leads()) continue;
        for (auto& [node, cursor] : partition->role->leader->cursors) stream_to(node, *partition, cursor);
    }
    while (const auto follower = mesh.catch_up.next(now.monotonic_ms)) begin_replica_read(now, *follower);
}

// May the follower be sent more of this partition? If not, it is when it has stored some of what is on its way.
bool Broker::State::has_room(NodeId node, FollowerCursor& cursor, const Partition& partition) {
    const bool is_behind = !partition.role->leader->replicas.chosen().in_sync({node, cursor.log});
    if (cursor.in_flight_bytes >= (is_behind ? mesh_limits::kCatchUpWindowBytes : mesh_limits::kReplicaWindowBytes)) return false;
    FollowerWindow& window = mesh.windows[node];
    if (window.bytes < mesh_limits::kFollowerWindowBytes / (is_behind ? 2 : 1)) return true;
    if (!std::exchange(cursor.is_waiting, true)) window.waiting.push_back(partition.id);
    return false;
}

void Broker::State::on_room_at(NodeId node, std::size_t bytes) {
    FollowerWindow& window = mesh.windows[node];
    window.bytes -= std::min(window.bytes, bytes);
    for (std::size_t i = 0; i < mesh_limits::kWokenAtOnce && !window.waiting.empty(); ++i) {
        Partition* partition = catalogue.find(window.waiting.front());
        window.waiting.pop_front();
        if (partition == nullptr || partition->role == nullptr || !partition->role->leads()) continue;
        const auto cursor = partition->role->leader->cursors.find(node);
        if (cursor == partition->role->leader->cursors.end()) continue;
        cursor->second.is_waiting = false;
        queue_stream(*partition);
    }
}

void Broker::State::stream_to(NodeId node, Partition& partition, FollowerCursor& cursor) {
    // It would be dropped there, and sent again.
    if (!can_store(node) && !partition.role->leader->replicas.chosen().in_sync({node, cursor.log})) return;
    cursor.next = std::max(cursor.next, partition.start);  // retention may have passed it: the follower then begins anew
    while (!cursor.reading && cursor.next < partition.end && has_room(node, cursor, partition)) {
        if (const auto lost_to = partition.lost_until(cursor.next)) {
            send_chunk(node, partition, cursor, *lost_to, lost_batches(partition, cursor.next, *lost_to), false);
            continue;
        }
        Offset end;
        auto frames = RecentCache::read(partition, cursor.next, partition.next_lost(cursor.next), mesh_limits::kChunkBytes, &end);
        if (!frames.empty()) {
            send_chunk(node, partition, cursor, end, std::move(frames), false);
            continue;
        }
        // Not in memory any more.
        return mesh.catch_up.want({node, partition.id}, partition.role->leader->replicas.chosen().in_sync({node, cursor.log}));
    }
}

void Broker::State::begin_replica_read(Now now, const CatchUp::Follower& follower) {
    const auto nothing_to_do = [&] { mesh.catch_up.end(now.monotonic_ms, follower); };
    Partition* partition = catalogue.find(follower.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->leads()) return nothing_to_do();
    const auto found = partition->role->leader->cursors.find(follower.node);
    if (found == partition->role->leader->cursors.end()) return nothing_to_do();
    FollowerCursor& cursor = found->second;
    // Behind what is stored the journal finds nothing, or what was cut off there before.
    const Offset stored = std::min(partition->role->leader->replicas.own_end(), partition->next_lost(cursor.next));
    if (cursor.reading || cursor.next >= stored || partition->lost_until(cursor.next)) return nothing_to_do();
    // Since the last time, was less than half as much added to the log as the follower got?
    const bool gains = 2 * (partition->end - cursor.end_then) <= cursor.next - std::min(cursor.next, cursor.read_from);
    if (!gains && cursor.end_then != Offset{}) mesh.catch_up.hurry(follower);
    cursor.read_from = cursor.next;
    cursor.end_then = partition->end;
    effects.reads.emplace_back(ReadRecords{++last_read_id, partition->id, cursor.next, stored,
                                           mesh.catch_up.piece_bytes(now.monotonic_ms, follower)});
    mesh.reads.emplace(last_read_id, ReplicaRead{follower.node, partition->id, partition->role->epoch, cursor.next});
    ++mesh.counters.replica_reads;
    cursor.reading = true;
}

bool Broker::State::finish_replica_read(Now now, const ReplicaRead& read, ReadResult& result) {
    Partition* partition = catalogue.find(read.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->leads() || partition->role->epoch != read.epoch) return false;
    const auto found = partition->role->leader->cursors.find(read.to);
    if (found == partition->role->leader->cursors.end()) return false;
    FollowerCursor& cursor = found->second;
    cursor.reading = false;
    if (cursor.next != read.from) {
        queue_stream(*partition);
        return false;
    }
    if (result.outcome == ReadResult::Outcome::damaged && read.from >= partition->start) {  // below it nothing needs to be there
        monitor->on_damage(now, *partition, read.from, result.next_offset);
        leave_damaged(now, *partition);
    }
    if (result.outcome != ReadResult::Outcome::found || result.batches.empty()) return false;  // again at the next tick
    const Offset end = end_of_batches(cursor.next, result.batches);
    send_chunk(read.to, *partition, cursor, end, std::move(result.batches), false);
    queue_stream(*partition);
    return true;
}

void Broker::State::send_chunk(NodeId node, Partition& partition, FollowerCursor& cursor, Offset end, std::vector<SharedBytes> frames,
                               bool with_lineage) {
    frames = join_frames(std::move(frames), kMostChunkFrames);
    std::size_t bytes = 0;
    for (const SharedBytes& frame : frames) bytes += frame.size();
    // A message arrives as a whole, which takes long on a slow link.
    if (bytes > 0 && mesh.outbox[node].frame_bytes + bytes > mesh_limits::kPeerMessageBytes) flush_outbox();
    PeerOutbox& box = mesh.outbox[node];
    const ReplicaLog& log = *partition.log;
    Chunk chunk{partition.id, partition.role->epoch, cursor.next, {}, partition.start, partition.end, partition.high_watermark, {},
                static_cast<std::uint32_t>(frames.size()), partition.role->leader->round};
    if (cursor.next > partition.start) chunk.previous_epoch = log.lineage.epoch_of(Offset{cursor.next.value - 1}).value_or(Epoch{});
    if (with_lineage) {
        chunk.lineage = log.lineage;
        box.frame_bytes += log.lineage.steps().size() * kMostStepBytes;
    }
    std::move(frames.begin(), frames.end(), std::back_inserter(box.frames));
    if (bytes > 0) {
        mesh.windows[node].bytes += bytes;
        cursor.in_flight.push_back({end, bytes});
        cursor.in_flight_bytes += bytes;
        mesh.counters.replicated_bytes += bytes;
    }
    cursor.next = end;
    cursor.told_watermark = partition.high_watermark;
    box.chunks.push_back(std::move(chunk));
    box.frame_bytes += bytes;
    if (box.frame_bytes >= mesh_limits::kPeerMessageBytes || box.chunks.size() >= replica_limits::kMaxPerMessage ||
        box.frames.size() >= kMostChunkFrames)
        flush_outbox();
}

// Idle followers hear of the watermark; what was lost on the way is sent again.
void Broker::State::tick_leader(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (piles_up(now, partition)) mesh.uncommitted_batches += partition.log->undo.size();
    tick_watermark(now, partition);
    change_isr(now, partition);
    tick_held(now, partition);
    // Whoever comes back asks to follow again, perhaps before gossip knows that it is back. Until then nothing is read for it: others wait for
    // that disk, too.
    std::erase_if(role.leader->cursors, [&](const auto& each) {
        const bool gone = now.monotonic_ms >= each.second.heard_ms + mesh_limits::kAwayMs && is_gone(each.first, 0, now);
        if (gone) mesh.catch_up.end(now.monotonic_ms, {each.first, partition.id});
        return gone;
    });
    for (auto& [node, cursor] : role.leader->cursors) {
        const bool is_stuck = !cursor.in_flight.empty() && now.monotonic_ms >= cursor.heard_ms + cursor.resend_after_ms;
        if (is_stuck) {
            cursor.resend_after_ms = std::min(2 * cursor.resend_after_ms, mesh_limits::kMaxPatienceMs);
            cursor.next = cursor.acknowledged;
            cursor.in_flight.clear();
            cursor.in_flight_bytes = 0;
            cursor.heard_ms = now.monotonic_ms;
        }
        mesh.windows[node].bytes += cursor.in_flight_bytes;
        if (cursor.next < partition.end && !cursor.reading) queue_stream(partition);
        const bool is_due = now.monotonic_ms / mesh_limits::kHeartbeatMs != (now.monotonic_ms - mesh_limits::kRoleTickMs) / mesh_limits::kHeartbeatMs;
        if (is_due || cursor.told_watermark < partition.high_watermark) send_chunk(node, partition, cursor, cursor.next, {}, false);
    }
}

// --- What is committed ---

void Broker::State::advance(Now now, Partition& partition) {
    const Offset to = std::min(partition.role->leader->replicas.high_watermark(), partition.end);
    if (to <= partition.high_watermark) return;
    partition.high_watermark = to;
    release_held(partition);
    wake_waiters(now, partition);
}

void Broker::State::hold_answer(std::deque<HeldAnswer>& held, HeldAnswer answer) {
    if (answer.may_merge && !held.empty()) {
        HeldAnswer& last = held.back();
        const bool follows = last.correlation_id + last.response.count == answer.correlation_id &&
                             last.response.offset + last.response.count == answer.response.offset;
        // What is merged times out together.
        const bool is_near = answer.since_ms < last.since_ms + mesh_limits::kRoleTickMs;
        if (last.may_merge && last.to == answer.to && follows && is_near) {
            ++last.response.count;
            last.end = answer.end;
            last.round = answer.round;
            ++counters.answers_merged;
            return;
        }
    }
    // In the order of coming: a duplicate waits for what came before it.
    if (!held.empty()) answer.end = std::max(answer.end, held.back().end);
    held.push_back(std::move(answer));
}

void Broker::State::release_held(Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    const Topic* topic = catalogue.find(partition.id.topic);
    const auto copies = topic->description.config.sync ? static_cast<std::uint32_t>(leader.replicas.chosen().isr.size()) : 0;
    for (; !leader.held.empty() && leader.held.front().end <= partition.high_watermark; leader.held.pop_front()) {
        HeldAnswer& each = leader.held.front();
        each.response.durable_copies = copies;
        answer(each.to, each.correlation_id, each.response);
    }
}

void Broker::State::refuse_answer(const HeldAnswer& answer, const Status& status) {
    for (std::uint32_t i = 0; i < answer.response.count; ++i) refuse(answer.to, answer.correlation_id + i, status);
}

// This node leads no more. What waited to be stored by others may have been, or not.
void Broker::State::refuse_held(Partition& partition) {
    LeaderRole& leader = *partition.role->leader;
    for (const HeldRefusal& each : std::exchange(leader.refusals, {}))
        refuse(each.to, each.correlation_id, {ErrorCode::not_leader, node_name() + " does not lead the partition any more; try again"});
    const Status unconfirmed{ErrorCode::unconfirmed, "the leader changed before the records were confirmed; they may be stored"};
    for (const HeldAnswer& each : std::exchange(leader.held, {})) refuse_answer(each, unconfirmed);
    for (const HeldAnswer& each : std::exchange(leader.held_by_lease, {})) refuse_answer(each, unconfirmed);
}

}  // namespace sedge::node
