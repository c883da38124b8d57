#include "node/gateway/plain_sockets/pub_bridge.h"

#include <algorithm>
#include <utility>

#include "schema/keys/last_value_table.h"

namespace sedge::gateway {
namespace {

// Last values fill a queue only so far, which leaves room for changes.
constexpr std::size_t kLastValuesQueueBytes = 256U << 10;
// A backlog is read only while its queue holds less, so that it needs the memory of one large message.
constexpr std::size_t kBacklogQueueBytes = 2U << 20;
// The copies of a smaller message count for each queue.
constexpr std::size_t kSharedMessageBytes = 16U << 10;
constexpr std::uint64_t kFullQueueLookMs = 20, kLargeQueueLookMs = 100;

}  // namespace

PubBridge::PubBridge(RequestChannel& channel, PeerSocket& socket, const ZmqEntry& entry)
    : channel_(channel),
      socket_(socket),
      entry_(entry),
      consumer_(channel,
                {.topic = entry.topic,
                 .start = entry.sends_last_values ? StartAt::beginning : StartAt::end,
                 .filter = {entry.keys},
                 .wants_repeated = entry.sends_last_values,
                 .memory = entry.output_memory,
                 .takes_turns = false},
                [this](const TopicLayout& layout) { on_topic(layout); }) {
    if (entry.sends_last_values) last_values_.emplace(channel);
}

void PubBridge::on_topic(const TopicLayout& layout) {
    if (std::exchange(topic_, layout.id) != layout.id) drop_backlogs();
    if (last_values_) last_values_->on_topic(layout);
    for (std::uint32_t i = 0; i < layout.partitions; ++i) consumer_.assign(PartitionIndex{i}, std::nullopt);
}

std::uint64_t PubBridge::poll(std::uint64_t now_ms, std::uint64_t /*wall_ms*/) {
    const bool has_more = last_values_ && subscriptions_.receive(socket_);
    if (last_values_ && last_values_->is_live() && followed_rewinds_ != consumer_.counters().rewinds) start_over();
    if (!last_values_ && std::exchange(followed_rewinds_, consumer_.counters().rewinds) != consumer_.counters().rewinds)
        drop_backlogs();
    if (last_values_) last_values_->follow_starts(consumer_);
    const bool has_fetched_topic = last_values_ && !last_values_->is_live() && consumer_.has_reached_ends();
    std::uint64_t next_ms = publish_available(now_ms);
    if (has_fetched_topic && next_ms == kNeverMs) go_live();
    if (last_values_ && last_values_->is_live()) next_ms = std::min(next_ms, send_last_values(now_ms));
    if (!backlogs_.empty()) next_ms = std::min(next_ms, send_backlogs(now_ms));
    return std::min({has_more ? now_ms : next_ms, account_queues(now_ms), consumer_.poll(now_ms)});
}

void PubBridge::start_over() {
    followed_rewinds_ = consumer_.counters().rewinds;
    std::map<PartitionIndex, Offset> news_from;
    for (const PartitionIndex index : consumer_.assignment()) {
        news_from[index] = consumer_.progress(index).value_or(ConsumerSession::Progress{}).acknowledged.next;
        consumer_.unassign(index);
        consumer_.assign(index, std::nullopt);
    }
    if (last_values_) last_values_->start_over(std::move(news_from));
}

void PubBridge::go_live() {
    if (!last_values_) return;
    for (const LastValues::Correction& each : last_values_->on_live())
        publish(each.message, {0, as_bytes(each.key), each.is_deletion ? std::nullopt : std::optional(ByteView()), {}});
}

std::uint64_t PubBridge::publish_available(std::uint64_t now_ms) {
    measure_queues();
    if (held_) {
        if (consumer_.is_refreshing_topic()) return kNeverMs;
        if (consumer_.awaits_acknowledgement(held_->ticket))
            take(now_ms, {held_->ticket, view_of(held_->stored), held_->is_repeated}, origin_of(held_->stored));
        held_.reset();
    }
    const std::size_t max_records = std::max<std::size_t>(1, kMaxRecordsPerPoll / (queues_.size() + 1));
    for (std::size_t records = 0, bytes = 0; records < max_records && bytes < kMaxBytesPerPoll; ++records) {
        if (should_wait(now_ms)) return now_ms + 1;  // a queue does not report that it has shrunk
        const ConsumedRecord* consumed = consumer_.next();
        if (consumed == nullptr) return kNeverMs;
        const std::optional<RecordOrigin> origin = last_values_ ? consumer_.origin() : std::nullopt;
        if (last_values_ && last_values_->depends_on_layout(*consumed, origin)) {
            const RecordTicket& ticket = consumed->ticket;
            held_ = HeldRecord{ticket, key_record_of(ticket.partition, ticket.offset, consumed->record, origin),
                               consumed->is_repeated};
            consumer_.refresh_topic();
            return kNeverMs;
        }
        bytes += take(now_ms, *consumed, origin);
    }
    return now_ms;
}

std::size_t PubBridge::take(std::uint64_t now_ms, const ConsumedRecord& consumed,
                            const std::optional<RecordOrigin>& origin) {
    std::size_t bytes = 0;
    if (!queues_.empty() || last_values_) {
        const OutgoingMessage message =
            last_values_ ? last_values_->message_for(consumed.record) : message_of({}, consumed.record);
        bytes = message.size_bytes();
        if ((!last_values_ || last_values_->add(now_ms, consumed, origin, message)) && !consumed.is_repeated)
            publish(message, consumed.record, last_values_ ? nullptr : &consumed.ticket);
    }
    consumer_.acknowledge(consumed.ticket);
    return bytes;
}

void PubBridge::measure_queues() {
    queues_.clear();
    limit_bytes_ = memory_.limit_bytes(kMaxQueuedBytes);
    queued_bytes_ = 0;
    for (const PeerId peer : socket_.peers()) {
        const std::size_t bytes = queues_.emplace_back(Queue{peer, socket_.queued_bytes(peer)}).bytes;
        queued_bytes_ += bytes;
        if (bytes == 0) pacing_since_ms_.reset();
    }
    std::erase_if(shared_, [this](const SharedMessage& each) {
        const auto queues = static_cast<std::size_t>(each.mark.use_count());
        if (queues > 1) queued_bytes_ -= std::min(queued_bytes_, (queues - 1) * each.bytes);
        return queues <= 1;
    });
}

// A queue does not report that it has shrunk.
std::uint64_t PubBridge::account_queues(std::uint64_t now_ms) {
    memory_.set_used(queued_bytes_);
    const bool is_counted = entry_.output_memory != nullptr && queued_bytes_ > MemoryAccount::kSmallBytes;
    return is_counted ? now_ms + kLargeQueueLookMs : kNeverMs;
}

bool PubBridge::has_capacity(const Queue& queue) const {
    return queue.bytes < kMinQueueBytes || queue.bytes + queued_bytes_ < limit_bytes_;
}

// A subscriber with a backlog takes no new message, and so sets no pace.
bool PubBridge::should_wait(std::uint64_t now_ms) {
    const auto takes_it = [this](const Queue& each) { return has_capacity(each) && !backlogs_.contains(each.peer); };
    if (queues_.size() <= backlogs_.size() || std::ranges::any_of(queues_, takes_it)) return false;
    if (!pacing_since_ms_) pacing_since_ms_ = now_ms;
    return now_ms < *pacing_since_ms_ + kMaxPacingMs;
}

// All queues are judged before any of them grows, so that equally fast subscribers get the same messages.
void PubBridge::publish(const OutgoingMessage& message, const RecordView& record, const RecordTicket* ticket) {
    std::size_t added_bytes = 0;
    bool is_deferred = false;
    const bool is_shared = queues_.size() > 1 && message.size_bytes() >= kSharedMessageBytes;
    const std::shared_ptr<const void> mark = is_shared ? std::make_shared<char>() : nullptr;
    for (Queue& queue : queues_) {
        if (last_values_ && !subscriptions_.wants_change(queue.peer, record, message)) continue;
        if (ticket != nullptr && defer(queue, *ticket, message)) {
            is_deferred = true;
        } else if (!has_capacity(queue)) {
            ++overflowed_messages_;
            if (last_values_) subscriptions_.on_missed(queue.peer, record, message);
        } else if (is_shared ? socket_.send(queue.peer, message.with_mark(mark)) : socket_.send(queue.peer, message)) {
            queue.bytes += message.cost_bytes();
            added_bytes += message.cost_bytes() - (is_shared && added_bytes != 0 ? message.size_bytes() : 0);
        }
    }
    if (is_shared) shared_.push_back({mark, message.size_bytes()});
    queued_bytes_ += added_bytes;
    if (added_bytes != 0 || is_deferred) ++published_records_;
}

// --- Backlogs ---

// No message overtakes a backlog, or one partition could keep the queue too full for it.
bool PubBridge::defer(const Queue& queue, const RecordTicket& ticket, const OutgoingMessage& message) {
    auto backlog = backlogs_.find(queue.peer);
    if (backlog == backlogs_.end()) {
        if (has_capacity(queue)) return false;
        backlog = backlogs_.try_emplace(queue.peer, channel_, entry_).first;
    }
    backlog->second.add(ticket, message.cost_bytes());
    return true;
}

// Their offsets now hold other records.
void PubBridge::drop_backlogs() {
    for (const auto& [peer, backlog] : backlogs_) overflowed_messages_ += backlog.records();
    backlogs_.clear();
}

std::uint64_t PubBridge::send_backlogs(std::uint64_t now_ms) {
    std::uint64_t next_ms = kNeverMs;
    for (auto next = backlogs_.begin(); next != backlogs_.end();) {
        auto& [peer, backlog] = *next;
        const auto queue = std::ranges::lower_bound(queues_, peer, {}, &Queue::peer);
        const bool is_gone = queue == queues_.end() || queue->peer != peer;
        const auto has_room = [&] { return !is_gone && queue->bytes < kBacklogQueueBytes && has_capacity(*queue); };
        while (has_room()) {
            const std::optional<OutgoingMessage> message = backlog.take();
            if (!message) break;
            socket_.send(peer, *message);
            queue->bytes += message->cost_bytes();
            queued_bytes_ += message->cost_bytes();
        }
        if (is_gone || backlog.empty() || backlog.is_too_long()) {
            if (!is_gone) overflowed_messages_ += backlog.records();
            next = backlogs_.erase(next);
            continue;
        }
        if (!has_room()) backlog.rest(now_ms);
        next_ms = std::min(next_ms, has_room() ? backlog.poll(now_ms) : now_ms + kFullQueueLookMs);
        ++next;
    }
    return next_ms;
}

// --- Last values ---

std::uint64_t PubBridge::send_last_values(std::uint64_t now_ms) {
    std::size_t sent = 0;
    bool has_more = false;
    for (Queue& queue : queues_) {
        while (subscriptions_.awaits_values(queue.peer) && queue.bytes < kLastValuesQueueBytes && has_capacity(queue) &&
               sent < kMaxRecordsPerPoll) {
            const std::optional<OutgoingMessage> message = subscriptions_.take_value(queue.peer, *last_values_);
            if (!message) break;
            socket_.send(queue.peer, *message);
            queue.bytes += message->cost_bytes();
            queued_bytes_ += message->cost_bytes();
            ++sent;
        }
        has_more = has_more || subscriptions_.awaits_values(queue.peer);
    }
    published_records_ += sent;
    return has_more ? now_ms + (sent == 0 ? kFullQueueLookMs : 1) : kNeverMs;
}

BridgeStatus PubBridge::status() const {
    BridgeStatus status;
    status.records = published_records_;
    status.overflowed = {overflowed_messages_, "a subscriber does not read fast enough"};
    status.discontinuities = {consumer_.counters().discontinuities, consumer_.counters().last_discontinuity};
    status.stall = consumer_.stall();
    if (last_values_) keep_oldest(status.stall, last_values_->stall());
    return status;
}

}  // namespace sedge::gateway
