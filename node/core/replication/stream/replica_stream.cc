#include "node/core/replication/stream/replica_stream.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/frames.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/log/compacted/compacted_copies.h"
#include "node/core/log/lost_batches.h"
#include "node/core/log/recent_cache.h"
#include "node/core/replication/moves/move_rules.h"
#include "node/core/replication/own_replica.h"

namespace sedge::node {
namespace {

// nullptr unless this node leads the partition and streams it to `node`.
FollowerProgress* progress_of(Partition* partition, NodeId node) {
    if (!is_led_here(partition)) return nullptr;
    auto& followers = partition->role->leader().followers;
    const auto found = followers.find(node);
    return found == followers.end() ? nullptr : &found->second;
}

bool is_in_isr(const Partition& partition, NodeId node, const FollowerProgress& progress) {
    return partition.role->leader().replicas.chosen().in_sync({node, progress.log()});
}

// Otherwise the next records or the next heartbeat tell the high watermark soon enough.
bool has_readers_at_followers(const Topic& topic) { return !topic.description.name.starts_with("__"); }

Chunk chunk_header(const Partition& partition, Offset base, std::size_t frames, bool with_history) {
    const Lineage& history = partition.lineage;
    const bool has_previous = base > partition.start;
    return {
        .partition = partition.id,
        .epoch = partition.role->epoch(),
        .base = base,
        .previous_epoch = has_previous ? history.epoch_of(Offset{base.value - 1}).value_or(Epoch{}) : Epoch{},
        .start = partition.start,
        .end = partition.end,
        .high_watermark = partition.high_watermark,
        .lineage = with_history ? std::optional(history) : std::nullopt,
        .frames = static_cast<std::uint32_t>(frames),
        .round = partition.role->leader().rounds.newest(),
        .mark = base < rewritten_to(partition) ? std::optional(partition.compacted->mark) : std::nullopt,
    };
}

}  // namespace

ReplicaStream::ReplicaStream(const CoreContext& context, const Cluster& cluster, DiskReads& reads, CatchUp& catch_up,
                             MoveThrottle& throttle, ReplicaOutbox& outbox, StreamPublisher& publisher,
                             DamageTracker& damage, const ReplicaListeners& listeners, ReplicaCounters& counters)
    : options_(context.options),
      catalogue_(context.catalogue),
      cluster_(cluster),
      disk_(reads),
      catch_up_(catch_up),
      throttle_(throttle),
      outbox_(outbox),
      publisher_(publisher),
      damage_(damage),
      listeners_(listeners),
      counters_(counters) {}

// --- Records from memory ---

void ReplicaStream::queue(Partition& partition) {
    if (partition.role->enqueue()) queued_.push_back(partition.id);
}

void ReplicaStream::run(Now now) {
    for (const NodeId node : publisher_.take_fallbacks()) resend_from_stream(node);
    if (queued_.empty() && now.monotonic_ms < catch_up_.next_ms()) return;
    for (const PartitionId& id : std::exchange(queued_, {})) {
        Partition* partition = catalogue_.find(id);
        if (partition == nullptr || partition->role == nullptr) continue;
        partition->role->dequeue();
        if (partition->role->leads()) send_new_records(now, *partition);
    }
    while (const auto follower = catch_up_.next(now.monotonic_ms)) {
        if (!begin_read(now, *follower)) catch_up_.end(now.monotonic_ms, *follower);
    }
}

// The follower's session has ended, so it may lack anything that is in flight on the stream.
void ReplicaStream::resend_from_stream(NodeId node) {
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            FollowerProgress* progress = progress_of(partition.get(), node);
            if (progress == nullptr || progress->current_lane() != Lane::stream) continue;
            release_window(node, progress->in_flight_bytes());
            progress->rewind();
            queue(*partition);
        }
    }
}

// Serves the followers that are furthest behind first, and only up to the next follower's offset. From there on they
// share their chunks.
void ReplicaStream::send_new_records(Now now, Partition& partition) {
    ready_.clear();
    for (auto& [node, progress] : partition.role->leader().followers) {
        // The follower would drop the records, and they would be sent again.
        if (!cluster_.can_store(node) && !is_in_isr(partition, node, progress)) continue;
        // If retention has passed its next offset, the follower begins a new log.
        progress.skip_to(partition.start);
        if (const auto recipient = recipient_for(partition, node, progress)) ready_.push_back(*recipient);
    }
    const auto position = [](const Recipient& each) { return std::pair(each.progress->next(), each.node); };
    for (;;) {
        std::erase_if(ready_, [&](const Recipient& each) { return !prepare(now, partition, each); });
        if (ready_.empty()) return;
        std::ranges::sort(ready_, {}, position);
        const Offset from = ready_.front().progress->next();
        const auto ahead = std::ranges::find_if(ready_, [&](const auto& each) { return each.progress->next() > from; });
        const std::span<const Recipient> behind(ready_.begin(), ahead);
        const Offset until = ahead == ready_.end() ? partition.end : ahead->progress->next();
        if (send_from_memory(now, behind, partition, until)) continue;
        for (const Recipient& each : behind) request_read(now, partition, each);
        ready_.erase(ready_.begin(), ahead);
    }
}

// Chooses the lane for the follower's next records. False if it cannot be sent any now.
bool ReplicaStream::prepare(Now now, const Partition& partition, const Recipient& recipient) {
    FollowerProgress& progress = *recipient.progress;
    if (progress.awaits_truncation() || progress.is_reading() || progress.next() >= partition.end ||
        !has_window(recipient.node, partition, progress))
        return false;
    if (allowance(now, partition, recipient) == 0) return false;
    const bool is_live = is_in_isr(partition, recipient.node, progress) && publisher_.is_open(recipient.node);
    return progress.choose_lane(now.monotonic_ms, is_live);
}

// Sends one chunk to followers at the same offset. False if its records are no longer in memory.
bool ReplicaStream::send_from_memory(Now now, std::span<const Recipient> recipients, Partition& partition,
                                     Offset until) {
    const Offset from = recipients.front().progress->next();
    if (const auto lost_to = partition.lost_until(from)) {
        send_shared(recipients, partition, *lost_to, lost_batches(partition, from, *lost_to));
        return true;
    }
    std::size_t max_bytes = mesh_limits::kChunkBytes;
    for (const Recipient& each : recipients) max_bytes = std::min(max_bytes, allowance(now, partition, each));
    Offset end;
    auto frames = RecentCache::read(partition, from, std::min(until, partition.next_lost(from)), max_bytes, &end);
    if (frames.empty()) return false;
    for (const Recipient& each : recipients) charge(now, partition, each, frames);
    send_shared(recipients, partition, end, std::move(frames));
    return true;
}

// Records from the disk take the peer lane, so the stream must drain first.
void ReplicaStream::request_read(Now now, const Partition& partition, const Recipient& recipient) {
    FollowerProgress& progress = *recipient.progress;
    if (progress.current_lane() == Lane::stream) return;
    progress.keep_peer_lane(now.monotonic_ms);
    catch_up_.want({recipient.node, partition.id}, is_in_isr(partition, recipient.node, progress));
}

void ReplicaStream::send_history(NodeId node, Partition& partition, FollowerProgress& progress,
                                 std::vector<SharedBytes> lost, Buffer producers) {
    progress.take_current_lane();
    assert(progress.lane() == Lane::peer);
    const Recipient recipient{node, &progress};
    send_shared({&recipient, 1}, partition, progress.next(), std::move(lost), true, std::move(producers));
}

void ReplicaStream::repeat_history(NodeId node, Partition& partition, FollowerProgress& progress, Buffer producers) {
    assert(!progress.is_replicating() && progress.current_lane() == Lane::peer);
    Chunk chunk = chunk_header(partition, progress.acknowledged(), 0, true);
    chunk.producers = std::move(producers);
    progress.on_sent(progress.next(), 0, partition.high_watermark);
    outbox_.add_chunk(node, chunk, {}, 0);
}

void ReplicaStream::send_heartbeats(Partition& partition) {
    for (auto& [node, progress] : partition.role->leader().followers) send_heartbeat(node, partition, progress);
}

void ReplicaStream::send_heartbeat(NodeId node, Partition& partition, FollowerProgress& progress) {
    send_chunk(node, partition, progress, progress.next(), {});
}

// For a chunk that cannot wait for a change of lanes.
void ReplicaStream::send_chunk(NodeId node, Partition& partition, FollowerProgress& progress, Offset end,
                               std::vector<SharedBytes> frames) {
    progress.take_current_lane();
    const Recipient recipient{node, &progress};
    send_shared({&recipient, 1}, partition, end, std::move(frames));
}

// The chunk begins where all the recipients stand, takes each one's lane, and moves them to `end`.
void ReplicaStream::send_shared(std::span<const Recipient> recipients, Partition& partition, Offset end,
                                std::vector<SharedBytes> frames, bool with_history, Buffer producers) {
    const Offset base = recipients.front().progress->next();
    assert(partition.role->has_leader_role() && base <= end);
    frames = join_frames(std::move(frames), ReplicaOutbox::kMaxChunkFrames);
    std::size_t bytes = 0;
    for (const SharedBytes& frame : frames) bytes += frame.size();
    Chunk chunk = chunk_header(partition, base, frames.size(), with_history);
    chunk.producers = std::move(producers);
    subscribers_.clear();
    for (const auto& [node, progress, rate] : recipients) {
        assert(progress->next() == base);
        if (bytes > 0) windows_[node].bytes += bytes;
        progress->on_sent(end, bytes, partition.high_watermark);
        if (progress->lane() == Lane::stream) {
            subscribers_.push_back(node);
        } else {
            outbox_.add_chunk(node, chunk, frames, bytes);
        }
    }
    publisher_.publish(subscribers_, chunk, frames, partition.role->leader().stream_order());
    counters_.replicated_bytes += bytes * recipients.size();
    counters_.streamed_bytes += bytes * subscribers_.size();
}

// --- Moves ---

// nullopt if the follower is to get no records, because the partition moves away from it.
std::optional<ReplicaStream::Recipient> ReplicaStream::recipient_for(const Partition& partition, NodeId node,
                                                                     FollowerProgress& progress) const {
    const LeaderReplicas& replicas = partition.role->leader().replicas;
    if (!partition.role->is_moving()) return Recipient{node, &progress};
    bool is_awaited = false;
    replicas.for_each_in_sync(
        [&](const Replica& each) { is_awaited = is_awaited || each == Replica{node, progress.log()}; });
    if (is_awaited) return Recipient{node, &progress};
    const TopicDescription& topic = catalogue_.find(partition.id.topic)->description;
    const Standing standing =
        standing_of(topic, partition.id.partition, replicas.chosen().placement, cluster_.name_of(node));
    if (!takes_part(standing, !partition.log->damage.empty())) return std::nullopt;
    if (standing == Standing::replica) return Recipient{node, &progress};
    const std::uint64_t rate = move_of(topic, partition.id.partition)->rate;
    return Recipient{node, &progress, rate != 0 ? rate : options_.move_bytes_per_second};
}

std::size_t ReplicaStream::allowance(Now now, const Partition& partition, const Recipient& recipient) {
    if (!recipient.rate) return mesh_limits::kChunkBytes;
    const std::size_t bytes = throttle_.allowance(now.monotonic_ms, {recipient.node, partition.id}, *recipient.rate,
                                                  partition.retention.bytes());
    recipient.progress->set_throttled(bytes == 0);
    return bytes;
}

void ReplicaStream::charge(Now now, const Partition& partition, const Recipient& recipient,
                           const std::vector<SharedBytes>& frames) {
    if (!recipient.rate) return;
    std::uint64_t bytes = 0;
    for (const SharedBytes& frame : frames) bytes += frame.size();
    throttle_.on_sent(now.monotonic_ms, {recipient.node, partition.id}, *recipient.rate, bytes);
    counters_.moved_bytes += bytes;
}

void ReplicaStream::on_produced(const Partition& partition) {
    for (const auto& [node, progress] : partition.role->leader().followers)
        throttle_.on_produced({node, partition.id}, partition.log->undo.back().size_bytes);
}

// --- Flow control ---

// After a false result, the follower's next acknowledgement queues the partition again.
bool ReplicaStream::has_window(NodeId node, const Partition& partition, FollowerProgress& progress) {
    const bool is_behind = !is_in_isr(partition, node, progress);
    const std::size_t limit = is_behind ? mesh_limits::kCatchUpWindowBytes : mesh_limits::kReplicaWindowBytes;
    if (progress.in_flight_bytes() >= limit) return false;
    Window& window = windows_[node];
    if (window.bytes < mesh_limits::kFollowerWindowBytes / (is_behind ? 2 : 1)) return true;
    if (progress.begin_window_wait()) window.waiting.push_back(partition.id);
    return false;
}

void ReplicaStream::release_window(NodeId node, std::size_t bytes) {
    Window& window = windows_[node];
    window.bytes -= std::min(window.bytes, bytes);
    for (std::size_t i = 0; i < mesh_limits::kWokenAtOnce && !window.waiting.empty(); ++i) {
        Partition* partition = catalogue_.find(window.waiting.front());
        window.waiting.pop_front();
        if (FollowerProgress* progress = progress_of(partition, node)) {
            progress->end_window_wait();
            queue(*partition);
        }
    }
}

void ReplicaStream::on_acknowledged(Now now, NodeId node, const Partition& partition, FollowerProgress& progress,
                                    Offset end) {
    while (const auto bytes = progress.take_acknowledged(end)) release_window(node, *bytes);
    if (!progress.has_in_flight() && !progress.is_reading()) catch_up_.end(now.monotonic_ms, {node, partition.id});
}

void ReplicaStream::drop_follower(Now now, NodeId node, Partition& partition) {
    catch_up_.end(now.monotonic_ms, {node, partition.id});
    partition.role->leader().followers.erase(node);
}

// --- Records from the disk ---

// False if there is nothing to read.
bool ReplicaStream::begin_read(Now now, const CatchUp::Follower& follower) {
    Partition* partition = catalogue_.find(follower.partition);
    FollowerProgress* progress = progress_of(partition, follower.node);
    if (progress == nullptr) return false;
    // Beyond the durable end the journal finds nothing, or records that were truncated earlier.
    const Offset end = std::min(partition->role->leader().replicas.own_end(), partition->next_lost(progress->next()));
    if (progress->is_reading() || progress->next() >= end || partition->lost_until(progress->next())) return false;
    const auto recipient = recipient_for(*partition, follower.node, *progress);
    const std::size_t allowed_bytes = recipient ? allowance(now, *partition, *recipient) : 0;
    if (allowed_bytes == 0) return false;
    if (progress->falls_behind(partition->end)) catch_up_.hurry(follower);
    progress->begin_read(partition->end);
    const std::size_t max_bytes = std::min(catch_up_.piece_bytes(now.monotonic_ms, follower), allowed_bytes);
    const std::uint64_t id = disk_.start(ReadRecords{0, partition->id, progress->next(), end, max_bytes}, *this);
    reads_.emplace(id, Read{follower, partition->role->epoch(), progress->next()});
    ++counters_.replica_reads;
    return true;
}

void ReplicaStream::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    const auto entry = reads_.extract(read_id);
    assert(!entry.empty());
    const Read& read = entry.mapped();
    if (send_read(now, read, result)) {
        catch_up_.on_sent(now.monotonic_ms, read.follower);
    } else {
        catch_up_.end(now.monotonic_ms, read.follower);
    }
}

// False if nothing was sent. The next review tries again.
bool ReplicaStream::send_read(Now now, const Read& read, ReadResult& result) {
    Partition* partition = catalogue_.find(read.follower.partition);
    FollowerProgress* progress = progress_of(partition, read.follower.node);
    if (progress == nullptr || partition->role->epoch() != read.epoch) return false;
    progress->end_read();
    // Records below the log start may be missing without any damage, and nothing says any more if they were compacted.
    if (progress->next() != read.from || read.from < partition->start) {
        queue(*partition);
        return false;
    }
    if (result.outcome == ReadResult::Outcome::damaged) {
        listeners_.damage->on_damage(now, *partition, read.from, result.next_offset);
        damage_.resign_if_damaged(now, *partition);
    }
    if (result.outcome != ReadResult::Outcome::found || result.batches.empty()) return false;
    const Offset end = end_of_batches(progress->next(), result.batches);
    if (const auto recipient = recipient_for(*partition, read.follower.node, *progress))
        charge(now, *partition, *recipient, result.batches);
    send_chunk(read.follower.node, *partition, *progress, end, std::move(result.batches));
    queue(*partition);
    return true;
}

// --- The periodic review ---

void ReplicaStream::begin_review(Now now) {
    throttle_.begin_review(now.monotonic_ms);
    for (auto& [node, window] : windows_) window.bytes = 0;
}

void ReplicaStream::review(Now now, Partition& partition) {
    auto& followers = partition.role->leader().followers;
    // Reads for a dead follower would keep others waiting for the disk. A follower that returns sends a new request,
    // perhaps before gossip knows that it is back.
    for (auto at = followers.begin(); at != followers.end();) {
        const auto& [node, progress] = *at++;
        const bool is_silent = now.monotonic_ms >= progress.heard_ms() + mesh_limits::kAwayMs;
        if (is_silent && cluster_.is_gone(now, node)) drop_follower(now, node, partition);
    }
    for (auto& [node, progress] : followers) {
        const std::uint64_t resend_ms =
            cluster_.links().timeout_ms(node, progress.resend_after_ms(), RoundTrips::stall);
        const bool is_stuck = progress.has_in_flight() && now.monotonic_ms >= progress.heard_ms() + resend_ms;
        if (is_stuck) {
            progress.rewind();
            progress.restart_timer(now.monotonic_ms);
        }
        windows_[node].bytes += progress.in_flight_bytes();
        if (partition.role->is_moving() && !is_in_isr(partition, node, progress)) throttle_.renew({node, partition.id});
        if (progress.next() < partition.end && !progress.is_reading()) queue(partition);
        if (progress.told_watermark() < partition.high_watermark &&
            has_readers_at_followers(*catalogue_.find(partition.id.topic)))
            send_heartbeat(node, partition, progress);
    }
}

}  // namespace sedge::node
