#include "node/gateway/mqtt/feed/topic_feed.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/support/format.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint32_t kLiveWaitMs = 5'000;
// Between loads, while readers keep arriving. Returning clients then gather, and share the next pass over the
// log. Without it each would wait for the loads of those before it, and then need its own.
constexpr std::uint64_t kLoadRestMs = 20;
constexpr std::size_t kMaxEpochStarts = 64;

}  // namespace

TopicFeed::TopicFeed(EngineContext& context, MeshView& mesh, RecordNames& names, LogTail& sessions, MappedTopic& topic,
                     ChunkCache& cache, OnLive on_live, std::function<void()> on_rewound)
    : context_(context),
      mesh_(mesh),
      names_(names),
      sessions_(sessions),
      topic_(topic),
      cache_(cache),
      on_live_(std::move(on_live)),
      on_rewound_(std::move(on_rewound)),
      stable_ends_(context, topic, Isolation::committed),
      all_ends_(context, topic, Isolation::uncommitted) {}

bool TopicFeed::need() {
    fit_layout();
    return topic_.need();
}

// Readers start a new partition, and all of a recreated topic, at its first record that was not restored.
void TopicFeed::fit_layout() {
    if (topic_.tag() != tag_) {
        for (Partition& partition : partitions_) wake_wanted(partition, {}, kAnyOffset);
        context_.tasks.wake_waiting();
        if (!partitions_.empty()) former_ends_.clear();
        for (const Partition& partition : partitions_) former_ends_.push_back(partition.live_position);
        partitions_.clear();
        tag_ = topic_.tag();
        id_tag_ = topic_.id_tag();
        ancestors_ = topic_.ancestors();
        ++generation_;
    }
    while (partitions_.size() < topic_.partitions()) {
        Partition& added = partitions_.emplace_back(context_, topic_, PartitionIndex{partitions()}, cache_.new_log());
        start_live(added, own_start(added.index), {});
    }
}

std::optional<Offset> TopicFeed::offset_in(const std::vector<TopicOffsets>& list, PartitionIndex partition) const {
    std::optional<Offset> highest;
    for (const TopicOffsets& each : list) {
        if (each.topic == name())
            highest = std::max(highest.value_or(Offset{}), sedge::mqtt::offset_in(tag_, ancestors_, each, partition));
    }
    return highest;
}

bool TopicFeed::lacks_partitions_of(const Routes::StoredSeam& seam) {
    const TopicOffsets* ends = find_offsets(seam.seam.ends, name());
    if (ends == nullptr) return false;
    if (!partitions_.empty() && tag_ != topic_.tag()) return true;  // poll() drops them, since a reader may be amid one
    fit_layout();
    return topic_.awaits_partitions(ends->tag, ends->offsets.size());
}

Offset TopicFeed::end_at(const Routes::StoredSeam& seam, PartitionIndex partition) const {
    Offset end = offset_in(seam.seam.ends, partition).value_or(Offset{});
    const Partition& log = partitions_[partition];
    auto later = log.epoch_starts.upper_bound(last_epoch_in(seam.seam.ends, name(), tag_, partition));
    for (; later != log.epoch_starts.end(); ++later) end = std::min(end, later->second);
    return log.known_end_version >= seam.number ? std::min(end, log.known_end) : end;
}

bool TopicFeed::still_has(std::uint64_t tag, PartitionIndex partition, Offset offset) const {
    if (has_lost(partition, offset)) return false;
    return sedge::mqtt::has_inherited(ancestors_, tag, partition, offset).value_or(tag == tag_);
}

void TopicFeed::start_live(Partition& partition, Offset offset, Epoch epoch) {
    partition.live_position = offset;
    partition.epoch = epoch;
    partition.live.start_at(LogPosition::at_most({offset, epoch}));
}

void TopicFeed::add_reader(const TopicOffsets& starts) {
    ++arrivals_;
    if (readers_++ > 0) return;
    has_synced_ = false;
    for (Partition& partition : partitions_) {
        const PartitionIndex index = partition.index;
        partition.log = cache_.new_log();  // nobody has watched for a purge
        start_live(partition, starts.offsets.has(index) ? starts.offsets[index] : own_start(index),
                   starts.epochs.of(index));
    }
}

// The next reader may start elsewhere, so the long polls are of no use to it.
void TopicFeed::remove_reader() {
    if (--readers_ > 0) return;
    for (Partition& partition : partitions_) {
        partition.live.cancel();
        partition.end_call.cancel();
        partition.live_chunk.reset();
    }
}

void TopicFeed::poll() {
    if (readers_ == 0 && partitions_.empty() && stable_ends_.is_idle() && all_ends_.is_idle()) return;
    fit_layout();
    stable_ends_.poll();
    all_ends_.poll();
    for (Partition& partition : partitions_) {
        release_chunks(partition);
        partition.history.poll();
        if (partition.load_check && partition.load_check->is_done &&
            std::exchange(partition.load_check, nullptr)->shared_end <= partition.doubted)
            partition.lost_from = partition.doubted;
        if (partition.seam_check && partition.seam_check->history->is_done)
            on_seams_checked(partition, *partition.seam_check);
        if (readers_ > 0) poll_live(partition);
        if (!partition.wanted.empty()) poll_load(partition);
    }
}

void TopicFeed::on_failure(Retry& retry, const Status& status) {
    topic_.on_error(status.code);
    context_.on_failure(retry, "read the topic '" + name() + "'", status);
}

// --- From a response to a chunk ---

// The readers start again as soon as the metadata shows that the topic was recreated.
bool TopicFeed::has_failed(PartitionFetcher& fetcher, const FetchEvent& event) {
    context_.read_clock();
    const bool is_other = event.log != nullptr && tag_of(event.log->topic_id) != id_tag_;
    if (is_other || event.step == FetchEvent::Step::other_topic) fetcher.forget_topic();
    if (is_other) on_failure(fetcher.undo_success(), {ErrorCode::unknown_topic, "it was deleted and created again"});
    if (event.has_failed()) topic_.on_read_failure(fetcher.retry(), event.status);
    return is_other || event.has_failed();
}

// Each writer marks its first record behind a seam. The reader may have missed that one: by starting behind it, or
// through retention or compaction.
bool TopicFeed::may_follow_unknown_seam(const RecordChunk& chunk) const {
    const std::span<const ChunkRecord> records = chunk.records();
    if (std::ranges::any_of(records, [](const ChunkRecord& each) { return each.message.follows_seam; })) return true;
    if (mesh_.sessions_topic().seen_id_tag() == 0U) return false;
    if (chunk.is_gap() || (topic_.is_compacted() && chunk.has_holes())) return true;
    return !has_synced_ && std::ranges::any_of(records, [this](const ChunkRecord& each) {
        return each.message.is_from_mqtt && &mesh_.topic_of(each.message.topic) != &topic_;
    });
}

// The first records of a topic may come from a restore, which changes the topic's tag.
std::unique_ptr<TopicFeed::Held> TopicFeed::hold(RecordChunk chunk) {
    auto held = std::make_unique<Held>(Held{std::move(chunk)});
    held->needs_lookup = topic_.was_empty();
    if (may_follow_unknown_seam(held->chunk)) held->sync = sessions_.request_stable_sync();
    return held;
}

bool TopicFeed::may_release(Held& held) {
    held.needs_lookup = held.needs_lookup && !topic_.is_current(held.lookup);
    if (held.sync && !(mesh_.sessions_topic().need() && sessions_.has_stable_sync(*held.sync))) return false;
    has_synced_ = has_synced_ || held.sync;
    return !held.needs_lookup && names_.knows_writers(topic_, held.chunk);
}

void TopicFeed::note_epochs(Partition& partition, const RecordChunk& chunk) {
    Epoch noted;
    for (const ChunkRecord& record : chunk.records()) {
        if (record.epoch == noted) continue;
        noted = record.epoch;
        Offset& start = partition.epoch_starts.try_emplace(noted, record.offset).first->second;
        start = std::min(start, record.offset);
        if (partition.epoch_starts.size() > kMaxEpochStarts)
            partition.epoch_starts.erase(partition.epoch_starts.begin());
        if (noted == chunk.last_epoch()) return;
    }
}

RecordChunk TopicFeed::release(Partition& partition, std::unique_ptr<Held> held) {
    RecordChunk chunk = std::move(held->chunk);
    note_epochs(partition, chunk);
    for (const ChunkRecord& record : chunk.records()) {
        if (record.message.qos == QoS::at_most_once && !record.message.is_repeated)
            topic_.on_offered(record.message.record.timestamp_ms);
    }
    if (names_.name(topic_, partition.index, chunk) > 0) {
        context_.environment.on_problem(
            MqttProblem::skipped_records, 0,
            "subscribers skip records of the topic '" + name() + "' whose MQTT topic a rule maps to another topic");
    }
    if (!chunk.is_gap() || chunk.end() <= own_start(partition.index)) return chunk;
    const std::string cause =
        formatted("subscribers skip the offsets {} to {} of {}/{}, which have expired or are lost", chunk.begin().value,
                  chunk.end().value - 1, name(), partition.index.value);
    // The partition's leader has listed what an absent client has lost. The rest was for others.
    if (resumed_.contains({partition.index, chunk.begin()})) {
        context_.environment.on_problem(MqttProblem::skipped_records, 0, cause);
    } else {
        context_.report_loss(name(), "removed", cause, chunk.end() - chunk.begin());
    }
    return chunk;
}

void TopicFeed::report_withheld() {
    context_.report_loss(name(), "former_disk",
                         "the site's former disk had pulled messages of the topic '" + name() +
                             "', so they are not delivered again. A device that was away then may lack them; "
                             "`sedge consume` shows them",
                         0);
}

void TopicFeed::report_deleted_backlog(const ByPartition<Offset>& cursors) {
    const auto is_behind = [&](PartitionIndex each) { return cursors[each] < former_ends_.of(each); };
    if (std::ranges::none_of(cursors.partitions(), is_behind)) return;
    context_.report_loss(name(), "deleted",
                         "the topic '" + name() + "' was deleted before a connected subscriber had read it all", 0);
}

void TopicFeed::on_resumed_at(const std::vector<TopicOffsets>& cursors, bool is_share) {
    constexpr std::size_t kMaxResumed = 65'536;
    const TopicOffsets* cursor = find_offsets(cursors, name());
    if (resumed_.size() >= kMaxResumed) resumed_.clear();
    for (const PartitionIndex index : partitions_below(cursor != nullptr && !is_share ? cursor->offsets.size() : 0))
        resumed_.emplace(index, cursor->offsets[index]);
    if (cursor == nullptr || cursor->tag == tag_) return;
    for (std::span<const TopicAncestor> rest = ancestors_; !rest.empty(); rest = rest.subspan(1)) {
        if (cursor->tag == tag_of(rest.front().id, rest.subspan(1))) return;
    }
    // The deletion has put that into the list of losses.
    if (cursor->tag != id_tag_)
        context_.report_gap("a session has lost what the topic '" + name() +
                            "' had for it, if anything, when that was deleted");
}

void TopicFeed::release_chunks(Partition& partition) {
    if (partition.live_chunk && may_release(*partition.live_chunk)) {
        const RecordChunk& chunk = cache_.add(partition.log, release(partition, std::move(partition.live_chunk)));
        if (chunk.last_epoch() != Epoch{}) partition.epoch = chunk.last_epoch();
        on_live_(*this, partition.index, chunk);
        partition.live_position = chunk.end();
        if (chunk.end() > partition.lost_from) partition.lost_from.reset();
        if (chunk.end() > partition.doubted) partition.load_check.reset();
    }
    if (partition.loaded_chunk && may_release(*partition.loaded_chunk)) {
        const RecordChunk& chunk = cache_.add(partition.log, release(partition, std::move(partition.loaded_chunk)));
        wake_wanted(partition, chunk.begin(), chunk.end());
        if (std::exchange(partition.arrivals_at_load, arrivals_) != arrivals_)
            partition.next_load_ms = context_.now_ms() + kLoadRestMs;
    }
}

// --- The end of the log ---

std::uint32_t TopicFeed::request_live_end(PartitionIndex partition) {
    Partition& log = partitions_[partition];
    log.live.cancel();
    log.end_call.cancel();
    return log.wanted_end = log.found_end + 1;
}

std::optional<Offset> TopicFeed::live_end(PartitionIndex partition, std::uint32_t ticket) const {
    const Partition& log = partitions_[partition];
    return log.found_end >= ticket ? std::optional(log.live_end) : std::nullopt;
}

void TopicFeed::poll_live(Partition& partition) {
    if (partition.live.is_pending() || partition.end_call.is_pending() || partition.live_chunk ||
        !context_.is_due(partition.live.retry().due_ms()))
        return;
    if (partition.found_end < partition.wanted_end) return find_live_end(partition);
    const std::uint32_t wait_ms = context_.next_wait_ms(kLiveWaitMs, std::exchange(partition.waited_ms, 0));
    partition.live.fetch(RecordChunk::request(name(), partition.index, wait_ms),
                         [this, &partition, wait_ms](FetchEvent& event) {
                             if (event.batches.empty()) partition.waited_ms = wait_ms;
                             on_live_fetched(partition, event);
                         });
}

void TopicFeed::find_live_end(Partition& partition) {
    const auto on_reply = [this, &partition](const Reply& reply) {
        if (const ErrorResponse* error = reply.error()) return on_failure(partition.live.retry(), error->status);
        partition.live_end = std::get<ListOffsetsResponse>(reply.body).offset;
        partition.found_end = partition.wanted_end;
    };
    partition.end_call.start(topic_.end_request(partition.index, Isolation::uncommitted), on_reply, {},
                             context_.seal());
}

void TopicFeed::on_live_fetched(Partition& partition, FetchEvent& event) {
    if (has_failed(partition.live, event)) return;
    if (event.step == FetchEvent::Step::rewound) return on_rewound(partition, event);
    if (event.log != nullptr) partition.start = event.log->start;
    RecordChunk chunk(event);
    partition.live.advance(chunk.end_position());
    if (chunk.end() > partition.live_position) {
        partition.live_chunk = hold(std::move(chunk));
    } else if (event.log != nullptr) {
        check_seams(partition, std::max(event.log->end, chunk.end()));
    }
}

// A replaced leader's log may end before a seam too, so that end must be proven.
void TopicFeed::check_seams(Partition& partition, Offset claimed_end) {
    if (partition.seam_check) return;
    Offset end;
    for (const Routes::StoredSeam& seam : mesh_.routes().seams()) end = std::max(end, end_at(seam, partition.index));
    if (end <= claimed_end) return;
    partition.seam_check = {end, mesh_.routes().version(), partition.history.check(end, kAnyEpoch, 0)};
}

void TopicFeed::on_seams_checked(Partition& partition, const SeamCheck& check) {
    if (check.history->shared_end < check.end) {
        partition.known_end = check.history->shared_end;
        partition.known_end_version = check.routes_version;
        context_.tasks.wake_waiting();
    }
    partition.seam_check.reset();
}

// A restore may still be filling the log below its own start.
void TopicFeed::on_rewound(Partition& partition, const FetchEvent& event) {
    const Offset end = std::max(event.to, own_start(partition.index));
    if (end > event.to) partition.live.start_at(LogPosition::at_most({end}));
    if (end >= partition.live_position)
        return on_failure(partition.live.undo_success(), {ErrorCode::offset_out_of_range, event.status.message});
    partition.live_position = end;
    partition.log = cache_.new_log();
    partition.loaded_chunk.reset();
    ++generation_;
    wake_wanted(partition, {}, kAnyOffset);
    on_rewound_();
}

// --- Readers that are behind ---

const RecordChunk* TopicFeed::chunk_at(PartitionIndex partition, Offset offset, TaskNumber waiter) {
    const RecordChunk* chunk = cache_.find(partitions_[partition].log, offset);
    if (chunk != nullptr && offset < partitions_[partition].start && !chunk->is_gap()) chunk = nullptr;
    if (chunk == nullptr) partitions_[partition].wanted.emplace(offset, waiter);
    return chunk;
}

bool TopicFeed::has_lost(PartitionIndex partition, Offset offset) const {
    return !partitions_.has(partition) || offset == partitions_[partition].lost_from;
}

// Every other load is for the lowest offset. Those readers catch up with the ones ahead, and share their loads from
// there on. The other loads go round, so that no reader starves.
void TopicFeed::poll_load(Partition& partition) {
    if (partition.load.is_pending() || partition.loaded_chunk ||
        !context_.is_due(std::max(partition.next_load_ms, partition.load.retry().due_ms())))
        return;
    Offset from = partition.wanted.begin()->first;
    partition.loads_lowest = !partition.loads_lowest;
    if (!partition.loads_lowest) {
        const auto next = partition.wanted.lower_bound({partition.last_loaded + 1, 0});
        if (next != partition.wanted.end()) from = next->first;
        partition.last_loaded = from;
    }
    partition.load.start_at(LogPosition({from}));
    partition.load.fetch(RecordChunk::request(name(), partition.index, 0),
                         [this, &partition](FetchEvent& event) { on_loaded(partition, event); });
}

void TopicFeed::on_loaded(Partition& partition, FetchEvent& event) {
    const Offset from = event.from;
    if (has_failed(partition.load, event)) return wake_wanted(partition, from, from + 1);  // they ask again
    if (event.to > event.from || !event.batches.empty()) {
        partition.lost_from.reset();
        if (event.log != nullptr) partition.start = event.log->start;
        partition.loaded_chunk = hold(RecordChunk(event));
        return;
    }
    if (event.log == nullptr || (!topic_.is_replicated() && event.log->end <= from)) {
        partition.lost_from = from;
    } else if (!partition.load_check) {
        // A replaced leader may answer with nothing too, so the log's end must be proven.
        partition.doubted = from;
        partition.load_check = partition.history.check(from + 1, kAnyEpoch, 0);
    }
    wake_wanted(partition, from, from + 1);
    on_failure(partition.load.undo_success(), {ErrorCode::not_leader, "its log is shorter than it was"});
}

void TopicFeed::wake_wanted(Partition& partition, Offset from, Offset to) {
    auto each = partition.wanted.lower_bound({from, 0});
    for (; each != partition.wanted.end() && each->first < to; each = partition.wanted.erase(each)) {
        context_.tasks.wake(each->second);
    }
}

std::shared_ptr<const FeedEnds> TopicFeed::request_ends(TaskNumber waiter, Isolation isolation) {
    return (isolation == Isolation::committed ? stable_ends_ : all_ends_).request(waiter);
}

}  // namespace sedge::gateway::mqtt
