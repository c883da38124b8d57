#include "node/gateway/mqtt/feed/topic_feed.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint32_t kLiveWaitMs = 5'000;
// How long a chunk waits for the sessions' log: if a seam is due, and if there only may be one.
constexpr std::uint64_t kSeamPatienceMs = 30'000, kHoldMs = 2'000;

}  // namespace

TopicFeed::TopicFeed(EngineContext& context, MeshView& mesh, LogTail& sessions, MappedTopic& topic, ChunkCache& cache,
                     OnLive on_live)
    : context_(context),
      mesh_(mesh),
      sessions_(sessions),
      topic_(topic),
      cache_(cache),
      on_live_(std::move(on_live)),
      stable_ends_(context, topic, Isolation::committed),
      all_ends_(context, topic, Isolation::uncommitted) {}

bool TopicFeed::need() {
    fit_layout();
    return topic_.need();
}

// Readers start a new partition, and all of a recreated topic, at its first record that was not restored.
void TopicFeed::fit_layout() {
    if (topic_.tag() != tag_) {
        for (Partition& partition : partitions_) wake_wanted(partition, 0, UINT64_MAX);
        partitions_.clear();
        tag_ = topic_.tag();
        id_tag_ = topic_.id_tag();
        ancestors_ = topic_.ancestors();
        ++generation_;
    }
    while (partitions_.size() < topic_.partitions()) {
        Partition& added = partitions_.emplace_back(context_.channel, partitions(), cache_.new_log());
        added.live_position = own_start(added.index);
    }
}

std::optional<std::uint64_t> TopicFeed::offset_in(const std::vector<TopicOffsets>& list,
                                                  std::uint32_t partition) const {
    std::optional<std::uint64_t> highest;
    for (const TopicOffsets& each : list) {
        if (each.topic == name())
            highest = std::max(highest.value_or(0), sedge::mqtt::offset_in(tag_, ancestors_, each, partition));
    }
    return highest;
}

std::uint64_t TopicFeed::end_at(const Routes::StoredSeam& seam, std::uint32_t partition) const {
    const std::uint64_t end = offset_in(seam.seam.ends, partition).value_or(0);
    const Partition& log = partitions_[partition];
    return log.known_end_version >= seam.number ? std::min(end, log.known_end) : end;
}

bool TopicFeed::still_has(std::uint64_t tag, std::uint32_t partition, std::uint64_t offset) const {
    if (has_lost(partition, offset)) return false;
    for (std::span<const TopicAncestor> rest = ancestors_; !rest.empty(); rest = rest.subspan(1)) {
        if (tag == tag_of(rest.front().id, rest.subspan(1)))
            return offset < rest.front().end_of(PartitionIndex{partition}).end.value;
    }
    return tag == tag_;
}

void TopicFeed::add_reader(const std::vector<std::uint64_t>& starts) {
    if (readers_++ > 0) return;
    for (Partition& partition : partitions_) {
        partition.live_position =
            partition.index < starts.size() ? starts[partition.index] : own_start(partition.index);
        partition.is_beyond_end = false;
    }
}

// The next reader may start elsewhere, so the long polls are of no use to it.
void TopicFeed::remove_reader() {
    if (--readers_ > 0) return;
    for (Partition& partition : partitions_) {
        partition.live_call.cancel();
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
        if (readers_ > 0) poll_live(partition);
        if (!partition.wanted.empty()) poll_load(partition);
    }
}

void TopicFeed::on_failure(Retry& retry, const Status& status) {
    topic_.on_error(status.code);
    context_.on_failure(retry, "read the topic '" + name() + "'", status);
}

// --- From a response to a chunk ---

Result<RecordChunk> TopicFeed::decode(std::uint64_t from, const Reply& reply) {
    context_.read_clock();
    const auto* response = std::get_if<FetchResponse>(&reply.body);
    if (response != nullptr && tag_of(response->topic_id) != id_tag_) {
        return Status{ErrorCode::unknown_topic, "it was deleted and created again"};
    }
    return RecordChunk::decode(reply, from);
}

// A record's mark says that it follows a recent seam. It says nothing of older ones.
bool TopicFeed::may_lack_old_seams() const {
    constexpr std::uint64_t kMarginMs = 500;
    const std::optional<std::uint64_t> complete_ms = sessions_.complete_at_ms();
    return complete_ms ? context_.now_ms() + kMarginMs >= *complete_ms + kSeamMarksMs
                       : mesh_.sessions_topic().seen_id_tag() != 0U;
}

// Another node may have written by rules whose seam this node has not read yet. The first records of a topic may come
// from a restore, which changes the topic's tag.
std::unique_ptr<TopicFeed::Held> TopicFeed::hold(RecordChunk chunk) {
    auto held = std::make_unique<Held>(Held{std::move(chunk), context_.now_ms()});
    held->needs_lookup = topic_.was_empty();
    if (mesh_.is_only_member()) return held;
    const bool is_behind = may_lack_old_seams();
    if (!is_behind) waited_ = Wait::none;
    if (waited_ == Wait::long_one) return held;
    bool is_strange = false;
    for (const ChunkRecord& each : held->chunk.records_from(0)) {
        const MqttMessage& message = each.message;
        held->follows_seam = held->follows_seam || message.follows_seam;
        is_strange = is_strange || (message.is_from_mqtt && &mesh_.topic_of(message.topic) != &topic_);
    }
    if (held->follows_seam || (is_behind ? waited_ == Wait::none || mesh_.expects_seam(topic_) : is_strange)) {
        held->sync = sessions_.request_sync();
        sessions_.poll();
    }
    return held;
}

// Each wait is spent once in an outage of the sessions' log, so that live messages flow again.
bool TopicFeed::may_release(Held& held) {
    held.needs_lookup = held.needs_lookup && !topic_.is_current(held.lookup);
    const bool is_synced = !held.sync || sessions_.is_synced(*held.sync);
    if (is_synced && !held.needs_lookup) return true;
    if (!context_.is_due(held.since_ms + kHoldMs)) return false;
    if (is_synced) return true;
    if (!held.follows_seam && !mesh_.expects_seam(topic_)) {
        waited_ = std::max(waited_, Wait::short_one);
        return true;
    }
    if (!context_.is_due(held.since_ms + kSeamPatienceMs)) return false;
    if (std::exchange(waited_, Wait::long_one) != Wait::long_one) {
        context_.report_gap("subscribers may miss records of the topic '" + name() + "' or get them out of order, " +
                            "because its rules or partitions have changed and this node cannot read how");
    }
    return true;
}

RecordChunk TopicFeed::release(const Partition& partition, std::unique_ptr<Held> held) {
    RecordChunk chunk = std::move(held->chunk);
    std::uint64_t offset = 0;
    std::string hidden;
    const Routes::IsBefore is_before = [&](const std::vector<TopicOffsets>& ends) {
        return offset < offset_in(ends, partition.index).value_or(0);
    };
    const auto name_of = [&](const ChunkRecord& record) {
        offset = record.offset;
        if (record.message.qos == QoS::at_most_once) topic_.on_offered(record.message.record.timestamp_ms);
        auto renamed = mesh_.name_of_foreign(topic_, record.message.topic, is_before);
        if (renamed != "" && hidden.empty() && mesh_.was_mapped(topic_, record.message.topic))
            hidden = record.message.topic;
        return renamed;
    };
    if (chunk.rename(name_of) > 0) {
        context_.environment.on_problem(
            MqttProblem::skipped_records, 0,
            "subscribers skip records of the topic '" + name() + "' whose MQTT topic a rule maps to another topic");
    }
    if (!hidden.empty()) {
        context_.report_gap("subscribers of '" + std::string(excerpt(hidden)) +
                            "' do not get its records in the topic '" + name() +
                            "', because the rules now map it to '" + mesh_.topic_of(hidden).name() + "'");
    }
    if (chunk.is_gap() && chunk.end() > own_start(partition.index)) {
        context_.report_gap("subscribers skip the offsets " + std::to_string(chunk.begin()) + " to " +
                            std::to_string(chunk.end() - 1) + " of " + name() + "/" + std::to_string(partition.index) +
                            ", which have expired or are lost");
    }
    return chunk;
}

void TopicFeed::on_resumed_at(const std::vector<TopicOffsets>& cursors) {
    const TopicOffsets* cursor = find_offsets(cursors, name());
    if (cursor == nullptr || cursor->tag == tag_) return;
    for (std::span<const TopicAncestor> rest = ancestors_; !rest.empty(); rest = rest.subspan(1)) {
        if (cursor->tag == tag_of(rest.front().id, rest.subspan(1))) return;
    }
    if (cursor->tag != id_tag_)
        context_.report_gap("a session has lost what the topic '" + name() +
                            "' had for it, if anything, when that was deleted");
}

void TopicFeed::release_chunks(Partition& partition) {
    if (partition.live_chunk && may_release(*partition.live_chunk)) {
        const RecordChunk& chunk = cache_.add(partition.log, release(partition, std::move(partition.live_chunk)));
        on_live_(*this, partition.index, chunk);
        partition.live_position = chunk.end();
    }
    if (partition.loaded_chunk && may_release(*partition.loaded_chunk)) {
        const RecordChunk& chunk = cache_.add(partition.log, release(partition, std::move(partition.loaded_chunk)));
        wake_wanted(partition, chunk.begin(), chunk.end());
    }
}

// --- The end of the log ---

void TopicFeed::poll_live(Partition& partition) {
    if (partition.live_call.is_pending() || partition.live_chunk || !context_.is_due(partition.live_retry.due_ms()))
        return;
    if (partition.is_beyond_end) {
        return partition.live_call.start(topic_.end_request(partition.index, Isolation::committed),
                                         [this, &partition](const Reply& reply) { on_live_end(partition, reply); });
    }
    const auto on_reply = [this, &partition, version = mesh_.routes().version()](const Reply& reply) {
        auto chunk = decode(partition.live_position, reply);
        if (!chunk.ok()) {
            partition.is_beyond_end = chunk.status().code == ErrorCode::offset_out_of_range;
            return on_failure(partition.live_retry, chunk.status());
        }
        partition.live_retry.on_success();
        if (const auto* response = std::get_if<FetchResponse>(&reply.body)) {
            partition.known_end = std::max(response->end.value, chunk->end());
            partition.known_end_version = version;
        }
        if (chunk->end() > partition.live_position) partition.live_chunk = hold(std::move(*chunk));
    };
    partition.live_call.start(RecordChunk::request(name(), partition.index, partition.live_position, kLiveWaitMs),
                              on_reply);
}

// The log was truncated, or the topic recreated. In the second case the readers start again at offset 0 as soon as a
// fetch or the metadata shows the new id.
void TopicFeed::on_live_end(Partition& partition, const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return on_failure(partition.live_retry, error->status);
    partition.is_beyond_end = false;
    const std::uint64_t end =
        std::max(std::get<ListOffsetsResponse>(reply.body).offset.value, own_start(partition.index));
    if (end >= partition.live_position) return;
    partition.live_position = end;
    partition.log = cache_.new_log();
    partition.loaded_chunk.reset();
    ++generation_;
    wake_wanted(partition, 0, UINT64_MAX);
}

// --- Readers that are behind ---

const RecordChunk* TopicFeed::chunk_at(std::uint32_t partition, std::uint64_t offset, TaskNumber waiter) {
    const RecordChunk* chunk = cache_.find(partitions_[partition].log, offset);
    if (chunk == nullptr) partitions_[partition].wanted.emplace(offset, waiter);
    return chunk;
}

bool TopicFeed::has_lost(std::uint32_t partition, std::uint64_t offset) const {
    return partition >= partitions() || offset == partitions_[partition].lost_from;
}

// Every other load is for the lowest offset. Those readers catch up with the ones ahead, and share their loads from
// there on. The other loads go round, so that no reader starves.
void TopicFeed::poll_load(Partition& partition) {
    if (partition.load_call.is_pending() || partition.loaded_chunk || !context_.is_due(partition.load_retry.due_ms()))
        return;
    std::uint64_t from = partition.wanted.begin()->first;
    partition.loads_lowest = !partition.loads_lowest;
    if (!partition.loads_lowest) {
        const auto next = partition.wanted.lower_bound({partition.last_loaded + 1, 0});
        if (next != partition.wanted.end()) from = next->first;
        partition.last_loaded = from;
    }
    partition.load_call.start(RecordChunk::request(name(), partition.index, from, 0),
                              [this, &partition, from](const Reply& reply) { on_loaded(partition, from, reply); });
}

void TopicFeed::on_loaded(Partition& partition, std::uint64_t from, const Reply& reply) {
    auto chunk = decode(from, reply);
    if (!chunk.ok() || chunk->end() == from) {
        const auto* response = std::get_if<FetchResponse>(&reply.body);
        const bool is_gone = chunk.ok() ? !topic_.is_replicated() && response->end.value <= from
                                        : chunk.status().code == ErrorCode::offset_out_of_range;
        if (is_gone) partition.lost_from = from;
        wake_wanted(partition, from, from + 1);  // they ask again if they still need it
        return on_failure(partition.load_retry,
                          chunk.ok() ? Status{ErrorCode::not_leader, "its leader is catching up"} : chunk.status());
    }
    partition.load_retry.on_success();
    partition.lost_from = UINT64_MAX;
    partition.loaded_chunk = hold(std::move(*chunk));
}

void TopicFeed::wake_wanted(Partition& partition, std::uint64_t from, std::uint64_t to) {
    auto each = partition.wanted.lower_bound({from, 0});
    for (; each != partition.wanted.end() && each->first < to; each = partition.wanted.erase(each)) {
        context_.tasks.wake(each->second);
    }
}

std::shared_ptr<const FeedEnds> TopicFeed::request_ends(TaskNumber waiter, Isolation isolation) {
    return (isolation == Isolation::committed ? stable_ends_ : all_ends_).request(waiter);
}

}  // namespace sedge::gateway::mqtt
