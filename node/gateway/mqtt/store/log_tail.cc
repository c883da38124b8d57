#include "node/gateway/mqtt/store/log_tail.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint32_t kTailWaitMs = 2'000;
constexpr std::uint64_t kLateResponseMs = 1'000;
constexpr std::uint64_t kLeastPatienceMs = 3'000;

}  // namespace

LogTail::LogTail(EngineContext& context, MappedTopic& topic, OnRecord on_record, std::uint64_t pace_ms)
    : context_(context),
      topic_(topic),
      on_record_(std::move(on_record)),
      pace_ms_(pace_ms),
      fetch_call_(context.channel),
      history_(context, topic, 0),
      sync_(context.channel, Isolation::uncommitted),
      stable_sync_(context.channel, Isolation::committed) {}

std::uint64_t LogTail::out_of_touch_ms() const { return std::max(wait_ms_, kTailWaitMs) + pace_ms_ + kLateResponseMs; }

std::optional<std::uint64_t> LogTail::in_touch_since_ms() const {
    return context_.now_ms() < last_touch_ms_ + out_of_touch_ms() ? first_touch_ms_ : std::nullopt;
}

void LogTail::poll() {
    if (!topic_.is_known()) return;
    poll_sync(sync_);
    poll_sync(stable_sync_);
    if (check_ && !has_same_history()) return;
    if (sync_.finished < sync_.wanted || stable_sync_.finished < stable_sync_.wanted)
        paced_from_ms_ = context_.now_ms() + 2 * pace_ms_;
    // A forwarded fetch may be lost, and its time-out is long. The second one may take its time, as on a slow line.
    const bool seems_lost = fetch_call_.is_pending() && context_.is_due(lost_at_ms_);
    if (seems_lost || (wait_ms_ > kTailWaitMs && !context_.is_alone)) fetch_call_.cancel();
    if (fetch_call_.is_pending() || !context_.is_due(fetch_retry_.due_ms())) return;
    const bool is_at_end = first_touch_ms_ && position_ == confirmed_position_;
    if (is_at_end && context_.now_ms() >= paced_from_ms_ && !context_.is_alone && !context_.is_due(next_fetch_ms_))
        return;
    next_fetch_ms_ = context_.now_ms() + pace_ms_;
    wait_ms_ = is_at_end ? context_.next_wait_ms(kTailWaitMs, wait_ms_) : 0;
    lost_at_ms_ = seems_lost ? kNeverMs : context_.now_ms() + out_of_touch_ms();
    context_.is_due(lost_at_ms_);
    fetch_call_.start(RecordChunk::request(topic_.name(), 0, position_, wait_ms_),
                      [this](const Reply& reply) { on_fetched(reply); });
}

bool LogTail::is_same_log(const FetchResponse& response) {
    const std::uint64_t tag = tag_of(response.topic_id), horizon = response.tombstone_horizon.value;
    const bool has_missed_tombstones = horizon != horizon_ && horizon > position_;
    if (position_ > 0 && (tag != tag_ || has_missed_tombstones)) return false;
    tag_ = tag;
    horizon_ = horizon;
    return true;
}

bool LogTail::has_same_history() {
    history_.poll();
    if (!check_->is_done) return false;
    if (check_->shared_end < position_) {
        demand_restart();
        return false;
    }
    check_.reset();
    return true;
}

void LogTail::demand_restart() {
    context_.demand_restart("the topic '" + topic_.name() + "' no longer continues what this node has read");
    context_.is_due(context_.now_ms() + 1);
}

void LogTail::on_fetched(const Reply& reply) {
    context_.read_clock();
    const auto* response = std::get_if<FetchResponse>(&reply.body);
    const auto chunk = RecordChunk::decode(reply, position_);
    const bool is_beyond_end = !chunk.ok() && chunk.status().code == ErrorCode::offset_out_of_range;
    if (is_beyond_end || (response != nullptr && !is_same_log(*response))) return demand_restart();
    if (!chunk.ok()) {
        first_touch_ms_.reset();
        topic_.on_error(chunk.status().code);
        return context_.on_failure(fetch_retry_, "read the topic '" + topic_.name() + "'", chunk.status());
    }
    fetch_retry_.on_success();
    // The records are fetched again after the check.
    if (epoch_ != 0 && chunk->first_epoch() > epoch_) check_ = history_.check(position_, epoch_, 0);
    epoch_ = std::max(epoch_, check_ ? chunk->first_epoch() : chunk->last_epoch());
    if (check_) return;
    for (const ChunkRecord& each : chunk->records_from(position_)) {
        position_ = each.offset;
        on_record_(each.message.record);
    }
    position_ = chunk->end();
    if (response == nullptr || position_ < response->stable_end.value_or(response->high_watermark).value) return;
    confirmed_position_ = position_;
    if (!in_touch_since_ms()) first_touch_ms_ = context_.now_ms();
    last_touch_ms_ = context_.now_ms();
    if (!std::exchange(is_loaded_, true)) context_.tasks.wake_waiting();
}

void LogTail::poll_sync(Sync& sync) {
    if (sync.end && is_loaded_ && confirmed_position_ >= *sync.end) {
        sync.end.reset();
        sync.finished = sync.started;
        context_.tasks.wake_waiting();
    }
    if (sync.finished >= sync.wanted || sync.end) return;
    if (sync.call.is_pending()) {
        // All later syncs would wait for a lost request's time-out.
        if (!context_.is_due(sync.asked_ms + sync.patience_ms)) return;
        sync.patience_ms *= 2;
        sync.call.cancel();
    }
    if (!context_.is_due(sync.retry.due_ms())) return;
    ++sync.started;
    sync.asked_ms = context_.now_ms();
    sync.patience_ms = std::max(sync.patience_ms, kLeastPatienceMs);
    context_.is_due(sync.asked_ms + sync.patience_ms);
    sync.call.start(topic_.end_request(0, sync.isolation), [this, &sync](const Reply& reply) {
        sync.patience_ms = reply.error() == nullptr ? 2 * (reply.now_ms - sync.asked_ms) : 0;
        if (const ErrorResponse* error = reply.error())
            return context_.on_failure(sync.retry, "read the topic '" + topic_.name() + "'", error->status);
        sync.retry.on_success();
        sync.end = std::get<ListOffsetsResponse>(reply.body).offset.value;
        // The leader responds again, so a request that it has left unanswered for long is probably lost.
        if (!is_loaded_ || reply.now_ms < last_touch_ms_ + out_of_touch_ms()) return;
        fetch_call_.cancel();
        history_.ask_again();
    });
}

}  // namespace sedge::gateway::mqtt
