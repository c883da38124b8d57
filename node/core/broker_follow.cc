// A follower and its leader: the follower asks, cuts off what is not the leader's history, stores what it is sent, and says how far.
#include <algorithm>

#include "node/core/broker_monitor.h"
#include "node/core/base/log_entries.h"

namespace sedge::node {
namespace {

// Partitions in a message, when thousands have something to say at the same time. Histories may be long, and it has to fit a frame.
constexpr std::size_t kAtOnce = 256;
static_assert(kAtOnce <= replica_limits::kMaxPerMessage);

}  // namespace

Offset rejoin_point(const Lineage& mine, Offset start, Offset end, const Lineage& theirs, Offset their_end) {
    Offset common = common_end(mine, end, theirs, their_end);
    if (theirs.steps().empty()) common = std::min(their_end, end);  // a log without records differs from none
    return std::clamp(common, start, end);
}

void Broker::State::ask_to_follow(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    if (!role.epoch_durable || !role.chosen || role.chosen->epoch != role.epoch || role.chosen->resigned) return;
    FollowerRole& follower = *role.follower;
    // It would only drop what it is sent. But a restarted leader serves only once it has heard this report.
    if (partition.log->is_damaged && !monitor->repair().may_refill(partition) && follower.was_answered) return;
    follower.asked_ms = now.monotonic_ms;
    ++follower.unanswered;
    // What is under way meanwhile is still good once this log is a part of the leader's, and may be long under way.
    if (!follower.rejoined) follower.accepted = false;
    auto& follows = mesh.outbox[role.chosen->leader].follows;
    follows.push_back({partition.id, role.epoch, partition.log->id, partition.end, partition.log->lineage});
    if (follows.size() >= kAtOnce) flush_outbox();
}

namespace {

// Each answer brings records, too: who asks again too soon fills a slow link with copies of them.
bool is_due_to_ask(const FollowerRole& follower, std::uint64_t now_ms) {
    constexpr std::uint32_t kMostDoublings = 3;
    if (!follower.accepted) {
        const std::uint32_t doublings = std::min(std::max(follower.unanswered, 1u) - 1, kMostDoublings);
        return now_ms >= follower.asked_ms + (mesh_limits::kAskAgainMs << doublings);
    }
    const std::uint64_t silence_ms = std::max(mesh_limits::kAskSilentMs, 2 * follower.longest_gap_ms);
    return now_ms >= std::max(follower.heard_ms, follower.asked_ms) + (follower.unanswered == 0 ? silence_ms : 2 * silence_ms);
}

void note_heard(FollowerRole& follower, std::uint64_t now_ms) {
    const std::uint64_t gap_ms = now_ms - follower.heard_ms, before = follower.longest_gap_ms;
    const bool is_of_the_link = follower.accepted && gap_ms <= mesh_limits::kMaxPatienceMs / 2;  // else it was cut, or the leader paused
    follower.longest_gap_ms = std::max(before - before / 16, is_of_the_link ? gap_ms : 0);
    follower.heard_ms = now_ms;
    follower.unanswered = 0;
    follower.was_answered = true;
}

}  // namespace

void Broker::State::tick_follower(Now now, Partition& partition) {
    FollowerRole& follower = *partition.role->follower;
    // A leader that stops amid its work may be dead, and every producer waits until that is known.
    if (follower.is_fed && now.monotonic_ms >= follower.heard_ms + mesh_limits::kPauseMs) {
        follower.is_fed = false;
        mesh.membership->on_silence(now.monotonic_ms, partition.role->chosen->leader);
    }
    if (is_due_to_ask(follower, now.monotonic_ms)) ask_to_follow(now, partition);
    tick_watermark(now, partition);
}

void Broker::State::report_progress(Now now, Partition& partition) {
    ReplicaRole& role = *partition.role;
    // The leader counts on it for a while, unless this node may be taking over already.
    const std::uint64_t round = role.is_asking ? 0 : role.follower->round;
    if (round != 0) role.promised_until_ms = now.monotonic_ms + mesh_limits::kPromiseMs;
    auto& progress = mesh.outbox[role.chosen->leader].progress;
    progress.push_back({partition.id, role.epoch, partition.log->id, role.follower->durable_end, partition.end, round});
    if (progress.size() >= kAtOnce) flush_outbox();
}

// --- What the leader sends ---

void Broker::State::on_chunks(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const auto chunks = decode_chunks(envelope.payload);
    if (!chunks) {
        ++counters.undecodable;
        return;
    }
    std::size_t frame = 1;
    for (const Chunk& chunk : *chunks) {
        std::vector<SharedBytes> frames;
        for (std::uint32_t i = 0; i < chunk.frames; ++i) {
            if (frame >= message.frames()) {
                ++counters.undecodable;
                return;
            }
            frames.push_back(message.share(frame++));
        }
        // On a slow link an answer to an earlier start may still come. It begins where the log ended then, and the log of today would seem too long.
        const bool is_outdated = chunk.lineage && envelope.asked_by != 0 && envelope.asked_by != options.start_nonce;
        if (!is_outdated) on_chunk(now, envelope.from, envelope.from_nonce, chunk, std::move(frames));
    }
}

void Broker::State::on_chunk(Now now, NodeId from, std::uint64_t nonce, const Chunk& chunk, std::vector<SharedBytes> frames) {
    Partition* partition = catalogue.find(chunk.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->follower) return;
    ReplicaRole& role = *partition->role;
    if (chunk.epoch != role.epoch || !role.epoch_durable || role.chosen->leader != from || role.chosen->leader_nonce != nonce) return;
    FollowerRole& follower = *role.follower;
    note_heard(follower, now.monotonic_ms);
    follower.is_fed = follower.is_fed || !frames.empty();
    follower.leader_end = std::max(follower.leader_end, chunk.end);
    if (chunk.lineage && follower.rejoined && chunk.start > partition->end) {  // retention passed this log's end while it was cut off
        follower.accepted = follower.rejoined = false;
        begin_log(now, *partition, chunk.start);
        return;
    }
    // Once rejoined, this log is a part of the leader's for the whole epoch: a late answer to an earlier question must not cut it.
    if (chunk.lineage && follower.rejoined) follower.accepted = true;
    // What is cut off and what is given up must stand in one write: with the first part alone this log would count too early.
    std::size_t frame_bytes = 0;
    for (const SharedBytes& frame : frames) frame_bytes += frame.size();
    const std::uint64_t most_lost = frame_bytes / kBatchHeaderBytes + 1;
    if (chunk.lineage && !frames.empty() && !make_room(now, most_lost * SegmentBudget::entry_bytes(kBatchHeaderBytes + 1), RoomFor::upkeep).ok()) return;
    if (chunk.lineage && !follower.accepted && !rejoin(now, *partition, chunk)) return;
    if (!follower.accepted) return;
    const bool is_new_round = chunk.round > follower.round;
    follower.round = std::max(follower.round, chunk.round);
    Topic& topic = *catalogue.find(partition->id.topic);
    const Offset before = partition->end;
    bool is_gapless = chunk.base <= partition->end;
    for (SharedBytes& frame : frames)
        is_gapless = is_gapless && append_copy(now, topic, *partition, std::move(frame));
    if (!is_gapless || (frames.empty() && chunk.base > partition->end)) {
        ++mesh.counters.gaps;
        const std::uint64_t answer_ms = std::clamp(2 * follower.longest_gap_ms, mesh_limits::kAskAgainMs, mesh_limits::kAskSilentMs);
        if (now.monotonic_ms >= follower.asked_ms + answer_ms) ask_to_follow(now, *partition);
        return;
    }
    if (partition->end != before && role.chosen->in_sync(replica_here(*partition))) mesh.catch_up.on_live_record(now.monotonic_ms);
    follower.leader_watermark = std::max(follower.leader_watermark, chunk.high_watermark);
    follow_watermark(now, *partition);
    if (chunk.start > partition->start && chunk.start <= partition->high_watermark &&
        make_room(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) {
        partition->move_start(chunk.start);
        add_entry({EntryType::log_start, partition->id, chunk.start, {}});
        turn.releases.push_back({partition->id, chunk.start});
        turn_syncs = true;  // before the files of these records are given to others
    }
    // A heartbeat is answered, so that the leader knows that its follower is there and up to date.
    if ((partition->end == before || is_new_round) && follower.accepted) report_progress(now, *partition);
}

// Compares the leader's history with this log's: what is not shared is cut off before anything else is taken or said.
bool Broker::State::rejoin(Now now, Partition& partition, const Chunk& chunk) {
    ReplicaLog& log = *partition.log;
    FollowerRole& follower = *partition.role->follower;
    if (log.is_damaged && !monitor->repair().may_refill(partition)) return false;
    const bool is_empty = log.lineage.steps().empty();
    Offset common = is_empty ? std::min(partition.end, chunk.end)
                             : std::min(common_end(log.lineage, partition.end, *chunk.lineage, chunk.end), partition.end);
    common = std::min(common, chunk.base);  // before it, if records are lost there of which this log has some
    // What the leader's retention has passed is not worth keeping.
    if (!is_kept_aside(partition, std::max({common, partition.start, chunk.start}))) return false;
    if (log.is_damaged || common < std::max({chunk.start, partition.start, partition.high_watermark}) || (is_empty && chunk.base != partition.end)) {
        // It is damaged, retention went past its end, or what was committed here is not in the leader's history: it begins anew.
        begin_log(now, partition, chunk.start);
        return false;  // under its new id it asks again
    } else if (common < partition.end) {
        if (partition.role->is_asking || !make_room(now, SegmentBudget::entry_bytes(0), RoomFor::upkeep).ok()) return false;
        add_entry({EntryType::truncated, partition.id, common, {}});
        turn_syncs = true;
        if (!partition.cut_off(common, known_producers)) return false;
        ++mesh.counters.truncations;
        touch(partition);  // the leader hears of it once it is durable
    }
    follower.durable_end = std::min(follower.durable_end, partition.end);
    follower.accepted = follower.rejoined = true;
    partition.role->comparison.on_rejoined(chunk.epoch, chunk.end);
    return true;
}

// Who cuts off what the leader does not have may be the last to have it, and acks=leader may have been promised for it.
bool Broker::State::is_kept_aside(Partition& partition, Offset from) {
    FollowerRole& follower = *partition.role->follower;
    if (from >= partition.end || (follower.kept_from && *follower.kept_from <= from)) return true;
    if (std::exchange(follower.is_keeping, true)) return false;
    const bool may_be_committed = from < partition.high_watermark || partition.role->chosen->is_unclean;
    effects.reads.emplace_back(
        KeepAside{++last_read_id, partition.id, catalogue.find(partition.id.topic)->description.name, from, partition.end, may_be_committed});
    mesh.keeping.emplace(last_read_id, KeptAside{partition.id, partition.role->epoch, from});
    return false;
}

void Broker::State::on_kept_aside(Now now, const KeptAside& kept) {
    Partition* partition = catalogue.find(kept.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->follower || partition->role->epoch != kept.epoch) return;
    partition->role->follower->is_keeping = false;
    if (kept.has_failed) {  // the records stay in the log; the leader's next response leads to another try
        constexpr std::uint64_t kKeepAgainMs = 2'000;
        partition->role->follower->asked_ms = now.monotonic_ms + kKeepAgainMs;
        return;
    }
    partition->role->follower->kept_from = kept.from;
    ask_to_follow(now, *partition);
}

// Neither this nor a cut happens while the node offers to lead with the log that it has: that one would then count as in sync.
bool Broker::State::begin_log(Now now, Partition& partition, Offset at) {
    if (partition.role->is_asking || !make_room(now, SegmentBudget::entry_bytes(8), RoomFor::upkeep).ok()) return false;
    const LogId id{random.next()};
    partition.begin_log(id, at, known_producers);
    add_entry({EntryType::log_made, partition.id, at, encode_number(id.value)});
    turn_syncs = true;
    turn.releases.push_back({partition.id, at});
    ++mesh.counters.logs_made;
    if (partition.role->follower) partition.role->follower->durable_end = at;
    touch(partition);
    return true;
}

// Appends the batches of one frame that this log does not have yet. False: they do not follow on its end, or there is no room.
bool Broker::State::append_copy(Now now, Topic& topic, Partition& partition, SharedBytes frame) {
    const RoomFor purpose = topic.description.name == kGroupsTopic ? RoomFor::sharing : RoomFor::records;  // as the leader stores it
    std::size_t at = 0;
    while (at < frame.size()) {
        const auto header = check_appended_batch(frame.view().subspan(at));
        if (!header.ok() || header->base_offset > partition.end || header->epoch > partition.role->epoch) return false;
        const std::size_t size = header->size_bytes;
        if (header->end_offset() <= partition.end) {  // had it already
            if (header->is_lost && !give_up_as_leader_did(now, partition, *header, frame.view().subspan(at, size))) return false;
            at += size;
            continue;
        }
        if (header->base_offset < partition.end || header->epoch < partition.last_epoch) return false;
        const std::uint64_t entry_bytes = SegmentBudget::entry_bytes(size);
        if (!make_room(now, entry_bytes, purpose).ok()) return false;
        turn_entry_bytes += entry_bytes;
        // Not counted in turn.bytes: the leaders' windows bound it, and clients here need not wait for it.
        const bool is_small = size <= BytePool::kLargestBytes;
        mark_running_time_for_append(now);
        append_batch(topic, partition, is_small ? pool.copy(frame.view().subspan(at, size)) : frame.part(at, size), *header);
        at += size;
    }
    return true;
}

void Broker::State::follow_watermark(Now now, Partition& partition) {
    const FollowerRole& follower = *partition.role->follower;
    if (follower.rejoined) partition.role->comparison.on_follower_progress(follower.durable_end, follower.leader_watermark);
    const Offset to = std::min(follower.leader_watermark, std::min(follower.durable_end, partition.end));
    if (to <= partition.high_watermark) return;
    partition.high_watermark = to;
    wake_waiters(now, partition);
}

}  // namespace sedge::node
