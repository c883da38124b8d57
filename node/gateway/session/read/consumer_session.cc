#include "node/gateway/session/read/consumer_session.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/session/read/fetching.h"
#include "schema/batch/batch_assembly.h"
#include "schema/support/format.h"

namespace sedge::gateway {
namespace {

// A partition that is behind gets a large response at once, so only a few such fetches run at a time.
constexpr std::size_t kMaxCatchUpFetches = 4;
constexpr std::uint32_t kCatchUpFetchBytes = 512U << 10;
// Half of the fetches that a node lets wait for one client by default. More partitions take turns, with short polls.
constexpr std::size_t kMaxLongPolls = 512;
constexpr std::uint32_t kLongPollBytes = 16U << 10;
constexpr std::uint32_t kLongPollMs = 5'000, kTakingTurnsPollMs = 200;
// Nothing tells a session that memory has become free, or that others wait for its memory.
constexpr std::uint64_t kMemoryLookMs = 20, kUnreadLookMs = 100;

}  // namespace

ConsumerSession::ConsumerSession(RequestChannel& channel, Options options, OnTopic on_topic)
    : channel_(channel),
      options_(std::move(options)),
      on_topic_(std::move(on_topic)),
      lookup_(channel, options_.topic, [this](std::uint64_t, const TopicLayout& layout) { on_layout(layout); }) {}

// --- Assignment ---

void ConsumerSession::on_layout(const TopicLayout& layout) {
    next_fetch_ms_ = 0;
    if (layout.id == layout_.id && layout.partitions == layout_.partitions) return;
    if (layout.id != layout_.id) {
        partitions_.clear();
        ++last_generation_;
        older_partitions_ = lookup_.was_missing() || layout_.partitions != 0 ? 0 : layout.partitions;
    }
    layout_ = layout;
    on_topic_(layout);
}

void ConsumerSession::assign(PartitionIndex index, std::optional<ReadPosition> position) {
    if (index.value >= layout_.partitions) return lookup_.refresh();
    const auto [entry, is_new] = partitions_.try_emplace(index);
    if (!is_new) return;
    Reading& reading = entry->second.reading.emplace(channel_);
    if (position) {
        reading.fetcher.start_at(LogPosition(*position, layout_.id));
        on_position(index, *position);
    }
    next_fetch_ms_ = 0;
}

void ConsumerSession::pause(PartitionIndex index) {
    if (const auto found = partitions_.find(index); found != partitions_.end()) found->second.reading.reset();
    ++last_generation_;
    next_fetch_ms_ = 0;
}

void ConsumerSession::unassign(PartitionIndex index) {
    partitions_.erase(index);
    ++last_generation_;
    next_fetch_ms_ = 0;
    if (!partitions_.empty()) return;
    while (!buffered_.empty()) pop_front();
}

std::vector<PartitionIndex> ConsumerSession::assignment() const {
    std::vector<PartitionIndex> indexes;
    indexes.reserve(partitions_.size());
    for (const auto& [index, partition] : partitions_) indexes.push_back(index);
    return indexes;
}

// --- Fetching ---

std::uint64_t ConsumerSession::poll(std::uint64_t now_ms) {
    first_poll_ms_ = std::min(first_poll_ms_, now_ms);
    last_poll_ms_ = now_ms;
    const std::uint64_t look_ms = make_way(now_ms);
    if (now_ms >= next_fetch_ms_)
        next_fetch_ms_ = lookup_.is_refreshing() || has_made_way_ ? kNeverMs : send_due_fetches(now_ms);
    const std::uint64_t watch_ms = lookup_.watch_growth(now_ms);
    return std::min({next_fetch_ms_, look_ms, watch_ms, lookup_.poll(now_ms)});
}

// The log has the records, so a session whose owner does not read needs only its positions.
std::uint64_t ConsumerSession::make_way(std::uint64_t now_ms) {
    if (options_.memory == nullptr || !options_.takes_turns || buffered_bytes_ <= MemoryAccount::kSmallBytes)
        return kNeverMs;
    unread_since_ms_ = unread_since_ms_.value_or(now_ms);
    if (now_ms < *unread_since_ms_ + kUnreadLookMs || !memory_.is_anybody_waiting()) return now_ms + kUnreadLookMs;
    for (; !buffered_.empty(); pop_front()) {
        if (!is_current(buffered_.front().first)) continue;
        Partition& partition = partitions_.at(buffered_.front().first.partition);
        if (!partition.reading || !partition.handed_out) continue;
        partition.reading->fetcher.start_at(LogPosition(*partition.handed_out, layout_.id));
        partition.reading->is_caught_up = false;
    }
    memory_.leave_line();
    has_made_way_ = true;
    return kNeverMs;
}

bool ConsumerSession::has_memory_for(Reading& reading, const std::vector<FetchedBatch>& batches) {
    const std::size_t limit = memory_.limit_bytes(options_.max_buffered_bytes);
    if (buffered_bytes_ >= limit) return false;
    std::size_t bytes = 0;
    for (const FetchedBatch& each : batches) bytes += each.bytes.size();
    // A partition that has waited fetches only in its turn.
    const bool had_turn = std::exchange(reading.awaits_memory_since_ms, std::nullopt).has_value();
    const bool needs_turn = options_.takes_turns && bytes > limit;
    if (needs_turn && !had_turn && !memory_.has_turn(last_poll_ms_)) {
        reading.awaits_memory_since_ms = last_poll_ms_;
        return false;
    }
    if (needs_turn || had_turn) memory_.leave_line();
    return true;
}

std::uint64_t ConsumerSession::send_due_fetches(std::uint64_t now_ms) {
    std::size_t long_polls = 0;
    std::size_t catch_ups = 0;
    for (const auto& [index, partition] : partitions_) {
        if (!partition.reading || !partition.reading->is_pending()) continue;
        // A partition whose leader is silent must not keep the others from catching up.
        if (!partition.reading->fetcher.retry().stall()) ++(partition.reading->is_caught_up ? long_polls : catch_ups);
    }
    const std::uint32_t wait_ms = partitions_.size() > kMaxLongPolls ? kTakingTurnsPollMs : kLongPollMs;
    const std::size_t limit = memory_.limit_bytes(options_.max_buffered_bytes);
    const auto fetch_bytes = static_cast<std::uint32_t>(std::min<std::size_t>(kCatchUpFetchBytes, limit));
    std::uint64_t next_ms = kNeverMs;
    auto entry = partitions_.upper_bound(last_fetched_);
    for (std::size_t visited = 0; visited < partitions_.size(); ++visited, ++entry) {
        if (entry == partitions_.end()) entry = partitions_.begin();
        auto& reading = entry->second.reading;
        if (!reading || reading->is_pending()) continue;
        if (const std::uint64_t due_ms = reading->fetcher.retry().due_ms(); now_ms < due_ms) {
            next_ms = std::min(next_ms, due_ms);
            continue;
        }
        const bool has_capacity = buffered_bytes_ + catch_ups * fetch_bytes < limit;
        if (has_capacity && reading->awaits_memory_since_ms && !memory_.has_turn(now_ms)) {
            next_ms = std::min(next_ms, now_ms + kMemoryLookMs);
            continue;
        }
        if (!entry->second.handed_out && catch_ups < kMaxCatchUpFetches) {
            ++catch_ups;
            find_start(now_ms, entry->first, *reading);
        } else if (reading->is_caught_up && has_capacity && long_polls < kMaxLongPolls) {
            ++long_polls;
            fetch(entry->first, *reading, kLongPollBytes, wait_ms);
        } else if (!reading->is_caught_up && has_capacity && catch_ups < kMaxCatchUpFetches) {
            ++catch_ups;
            fetch(entry->first, *reading, fetch_bytes, 0);
        } else {
            continue;
        }
        last_fetched_ = entry->first;
    }
    return next_ms;
}

void ConsumerSession::find_start(std::uint64_t now_ms, PartitionIndex index, Reading& reading) {
    const bool is_at_end = options_.start == StartAt::end && index.value < older_partitions_;
    const ListOffsetsRequest request{.topic = options_.topic,
                                     .partition = index,
                                     .at = is_at_end ? ListOffsetsRequest::At::end : ListOffsetsRequest::At::start,
                                     .isolation = Isolation::committed,
                                     .waited_ms = now_ms - first_poll_ms_};
    reading.start_call.start(request, [this, index, &reading](const Reply& reply) {
        next_fetch_ms_ = 0;
        if (const ErrorResponse* error = reply.error()) {
            if (!is_retriable(error->status.code)) lookup_.refresh();
            return reading.fetcher.retry().on_failure(reply.now_ms, error->status.message);
        }
        const auto& found = std::get<ListOffsetsResponse>(reply.body);
        reading.fetcher.retry().on_success();
        reading.fetcher.start_at(LogPosition({found.offset, found.last_epoch}, layout_.id));
        on_position(index, {found.offset, found.last_epoch});
    });
}

void ConsumerSession::fetch(PartitionIndex index, Reading& reading, std::uint32_t max_bytes,
                            std::uint32_t max_wait_ms) {
    FetchRequest request = fetch_of(options_.topic, index, {}, max_bytes, max_wait_ms);
    request.filter = options_.filter;
    reading.fetcher.fetch(std::move(request),
                          [this, index, &reading](FetchEvent& event) { on_fetched(index, reading, event); });
}

void ConsumerSession::on_fetched(PartitionIndex index, Reading& reading, FetchEvent& event) {
    next_fetch_ms_ = 0;
    const ErrorCode code = event.status.code;
    // The topic may have been deleted or recreated.
    if (code == ErrorCode::unknown_topic || code == ErrorCode::unknown_partition ||
        code == ErrorCode::offset_out_of_range)
        lookup_.refresh();
    if (event.step == FetchEvent::Step::gap) {
        on_discontinuity(formatted("skipped offsets {} to {} of {}/{}: {}", event.from.value, event.to.value - 1,
                                   options_.topic, index.value,
                                   code == ErrorCode::damaged ? "they are damaged or lost" : "they have expired"));
    } else if (event.step == FetchEvent::Step::rewound) {
        on_position(index, reading.fetcher.position().last());
        on_discontinuity(formatted(
            "the log of {}/{} no longer has the records that were read; continuing at offset {} instead of {}",
            options_.topic, index.value, event.to.value, event.from.value));
    } else if (event.log != nullptr) {
        reading.log_start = event.log->start;
        if (!has_memory_for(reading, event.batches)) event.batches.clear();
        for (FetchedBatch& batch : event.batches) {
            reading.fetcher.advance({batch.header.end_offset(), batch.header.epoch});
            set_buffered(buffered_bytes_ + batch.bytes.size());
            buffered_.push_back({{index, event.from, partitions_.at(index).generation}, std::move(batch)});
        }
    }
    reading.is_caught_up = event.is_at_end(reading.fetcher.position().next());
}

void ConsumerSession::on_position(PartitionIndex index, ReadPosition position) {
    Partition& partition = partitions_.at(index);
    if (partition.handed_out && position.next < partition.handed_out->next) ++counters_.rewinds;
    partition.generation = ++last_generation_;
    partition.handed_out = position;
    partition.unacknowledged.clear();
}

void ConsumerSession::on_discontinuity(std::string cause) {
    ++counters_.discontinuities;
    counters_.last_discontinuity = std::move(cause);
}

// --- Records ---

const ConsumedRecord* ConsumerSession::next() {
    unread_since_ms_.reset();
    if (std::exchange(has_made_way_, false)) next_fetch_ms_ = 0;
    for (; !buffered_.empty(); pop_front()) {
        const RecordTicket& first = buffered_.front().first;
        const auto found = partitions_.find(first.partition);
        if (found == partitions_.end() || !found->second.reading || found->second.generation != first.generation) {
            continue;
        }
        if (read_from_front(found->second)) return &current_;
    }
    return nullptr;
}

// False at the end of the batch. Only one batch at a time is decompressed.
bool ConsumerSession::read_from_front(Partition& partition) {
    const auto& [first, batch] = buffered_.front();
    const BatchHeader& header = batch.header;
    const auto skip_rest = [&, &ticket = first](const std::string& cause) {
        on_discontinuity(formatted("skipped a batch at offset {} of {}/{}: {}", header.base_offset.value,
                                   options_.topic, ticket.partition.value, cause));
        return false;
    };
    if (!reader_) {
        const auto body = batch_body(header, batch.bytes.view(), decompressed_);
        if (!body.ok()) return skip_rest(body.status().message);
        reader_.emplace(header, *body);
        const auto extension = read_extension(header, batch.bytes.view());
        current_.is_repeated = extension.ok() && extension->is_repeated;
    }
    const ReadPosition before = partition.handed_out.value_or(ReadPosition{});
    while ((options_.wants_repeated || !current_.is_repeated) && reader_->next(current_.record)) {
        const Offset offset = reader_->offset();
        if (offset < first.offset) continue;
        current_.ticket = {first.partition, offset, first.generation};
        partition.handed_out = ReadPosition{offset + 1, header.epoch};
        const Epoch after_gap = offset > header.base_offset ? header.epoch : Epoch{};
        partition.unacknowledged.emplace_hint(partition.unacknowledged.end(), offset,
                                              before.next == offset ? before.last_epoch : after_gap);
        return true;
    }
    if (!reader_->status().ok()) return skip_rest(reader_->status().message);
    // Otherwise a group would keep a lag behind a transaction's marker.
    if (before.next < header.end_offset()) {
        partition.handed_out = ReadPosition{header.end_offset(), header.epoch};
        ++passed_holes_;
    }
    return false;
}

std::optional<RecordOrigin> ConsumerSession::origin() const {
    const FetchedBatch& batch = buffered_.front().batch;
    const auto origins = read_origins(batch.header, batch.bytes.view());
    return origins ? std::optional(origins->at(current_.ticket.offset)) : std::nullopt;
}

bool ConsumerSession::has_reached_ends() {
    bool has_all = !partitions_.empty();
    for (auto& [index, partition] : partitions_) {
        if (partition.reading && partition.reading->is_caught_up) partition.has_reached_end = true;
        has_all = has_all && partition.has_reached_end;
    }
    return has_all;
}

void ConsumerSession::give_back_from(const RecordTicket& ticket) {
    assert(awaits_acknowledgement(ticket));
    Partition& partition = partitions_.at(ticket.partition);
    assert(!partition.reading);
    const auto first = partition.unacknowledged.find(ticket.offset);
    partition.handed_out = ReadPosition{ticket.offset, first->second};
    partition.unacknowledged.erase(first, partition.unacknowledged.end());
}

void ConsumerSession::pop_front() {
    set_buffered(buffered_bytes_ - buffered_.front().batch.bytes.size());
    buffered_.pop_front();
    reader_.reset();
    if (buffered_.empty()) decompressed_ = Buffer();
    next_fetch_ms_ = 0;
}

bool ConsumerSession::is_current(const RecordTicket& ticket) const {
    const auto found = partitions_.find(ticket.partition);
    return found != partitions_.end() && found->second.generation == ticket.generation;
}

bool ConsumerSession::awaits_acknowledgement(const RecordTicket& ticket) const {
    return is_current(ticket) && partitions_.at(ticket.partition).unacknowledged.contains(ticket.offset);
}

void ConsumerSession::acknowledge(const RecordTicket& ticket) {
    if (is_current(ticket)) partitions_.at(ticket.partition).unacknowledged.erase(ticket.offset);
}

std::optional<ConsumerSession::Progress> ConsumerSession::progress(PartitionIndex index) const {
    const auto found = partitions_.find(index);
    if (found == partitions_.end()) return std::nullopt;
    const Partition& partition = found->second;
    if (!partition.handed_out) return std::nullopt;
    Progress progress{*partition.handed_out, partition.unacknowledged.size()};
    if (!partition.unacknowledged.empty()) {
        const auto& [offset, last_epoch] = *partition.unacknowledged.begin();
        progress.acknowledged = {offset, last_epoch};
    }
    return progress;
}

Offset ConsumerSession::log_start(PartitionIndex index) const {
    const auto found = partitions_.find(index);
    return found != partitions_.end() && found->second.reading ? found->second.reading->log_start : Offset{};
}

std::optional<Stall> ConsumerSession::stall() const {
    if (lookup_.stall()) return lookup_.stall();
    std::optional<Stall> oldest;
    // A full buffer suspends the retries, so an old failure says nothing about the partition now.
    if (has_made_way_ || buffered_bytes_ >= memory_.limit_bytes(options_.max_buffered_bytes)) return oldest;
    for (const auto& [index, partition] : partitions_) {
        if (!partition.reading) continue;
        keep_oldest(oldest, partition.reading->fetcher.retry().stall());
        if (const auto since_ms = partition.reading->awaits_memory_since_ms)
            keep_oldest(oldest, Stall{*since_ms,
                                      "a large message waits for memory, which the node holds for the peers of other "
                                      "sockets. End those that do not read, or raise --max-memory"});
    }
    return oldest;
}

}  // namespace sedge::gateway
