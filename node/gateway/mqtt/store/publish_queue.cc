#include "node/gateway/mqtt/store/publish_queue.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/base/message.h"
#include "schema/mqtt/packed_record.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kLargestSharedBatchBytes = 512U << 10;
constexpr std::uint64_t kLongRoundTripMs = 40, kLongestRoundTripMs = 2'000;

std::uint64_t needs_of(const QueuedBatch& batch) {
    std::uint64_t needs = 0;
    for (const RecordRun& run : batch.runs()) needs = std::max(needs, run.source ? run.source->needs() : 0);
    return needs;
}

bool is_unannounced(const QueuedBatch& batch) {
    return std::ranges::any_of(batch.runs(),
                               [](const RecordRun& run) { return run.source && !run.source->is_announced(); });
}

}  // namespace

PartitionQueue::PartitionQueue(EngineContext& context, SessionTable& table, Placement& placement,
                               Placement::Place place, const OnStranded& on_stranded)
    : context_(context),
      table_(table),
      placement_(placement),
      topic_(*place.topic),
      writer_(context.channel, place.partition, ProducerId{context.random_number() | 1}, 0),
      fence_(table, placement),
      on_stranded_(on_stranded) {}

// --- Queueing ---

bool PartitionQueue::has_capacity() const {
    return queued_bytes_ < kMaxPartitionQueuedBytes &&
           context_.memory.queued_bytes < context_.memory.max_queued_bytes();
}

PublishTicket PartitionQueue::add(const RecordView& record, const std::shared_ptr<PublishSource>& source,
                                  TaskNumber waiter, const OutcomeRef& after, SyncPolicy policy) {
    Entry& entry = entry_with_room(record, policy);
    if (!entry.outcome || entry.outcome->is_done) entry.outcome = std::make_shared<PublishOutcome>();
    RecordRun run = begin_run(source, entry.outcome, waiter);
    run.after = after;
    if (is_down_) run.relayed_at = table_.tail().position();
    append(entry, record, std::move(run));
    return {entry.outcome, entry.outcome->records - 1};
}

void PartitionQueue::insert(const RecordView& record, RecordRun run, bool skips_sync) {
    is_down_ = false;  // so that the next poll strands this record too
    append(entry_with_room(record, {0, skips_sync}), record, std::move(run));
}

PartitionQueue::Entry& PartitionQueue::entry_with_room(const RecordView& record, SyncPolicy policy) {
    const std::size_t limit = std::min(topic_.max_batch_bytes(), kLargestSharedBatchBytes),
                      bytes = batch_bytes_of(record);
    const bool lingers = context_.join_round(policy, holds_messages() ? bytes - kBatchHeaderBytes : 0) != 0;
    const Entry* last = batches_.empty() ? nullptr : &batches_.back();
    const bool has_room = last != nullptr && last->batch.is_open() && last->first_sent_ms == kNeverMs &&
                          last->batch.size_bytes() + bytes <= limit;
    if (last != nullptr && last->is_lingering && (!has_room || !lingers)) context_.linger.hurry();
    // A leader with a new term refuses the first batch. By the round's end, its client could have moved on.
    if (lingers && !context_.is_alone && known_leaders_ != topic_.leader_changes()) context_.linger.hurry();
    // Gathered copies are much alike. In a mesh their compressed size would show on the wire, see Packing::headers.
    const Codec codec = lingers && !holds_messages() && context_.is_alone ? Codec::lz4 : Codec::none;
    if (!has_room || (lingers && !last->is_lingering))
        batches_.push_back({.batch = QueuedBatch(context_.now_ms(), codec), .is_lingering = lingers});
    Entry& entry = batches_.back();
    entry.may_linger = entry.may_linger && lingers;
    entry.skips_sync = entry.skips_sync && policy.skips_sync;
    return entry;
}

void PartitionQueue::on_round_closed() {
    for (Entry& entry : batches_) {
        if (std::exchange(entry.is_lingering, false)) entry.batch.begin_again(context_.now_ms());
    }
}

void PartitionQueue::append(Entry& entry, const RecordView& record, RecordRun run) {
    const std::size_t before = entry.batch.size_bytes();
    entry.lacks_relay_headers = entry.lacks_relay_headers || run.relayed_at;
    entry.fit_version = 0;
    entry.batch.add(record, std::move(run));
    queued_bytes_ += entry.batch.size_bytes() - before;
    context_.memory.queued_bytes += entry.batch.size_bytes() - before;
}

void PartitionQueue::rewrite(Entry& entry, const QueuedBatch::Visitor& visit) {
    assert(&entry != &batches_.front() || !writer_.is_sending());
    const std::size_t before = entry.batch.size_bytes();
    entry.fit_version = 0;
    entry.batch.rewrite(visit);
    queued_bytes_ += entry.batch.size_bytes() - before;
    context_.memory.queued_bytes += entry.batch.size_bytes() - before;
}

std::uint64_t PartitionQueue::take_number() {
    if (last_number_ == 0) last_number_ = context_.random_number() >> 2U;
    return ++last_number_;
}

bool PartitionQueue::holds_relayed() const {
    return std::ranges::any_of(batches_, [](const Entry& entry) {
        return std::ranges::any_of(entry.batch.runs(), [](const RecordRun& run) { return run.relayed_at.has_value(); });
    });
}

void PartitionQueue::remove_empty() {
    const bool was_full = !has_capacity();
    if (!batches_.empty() && batches_.front().batch.empty()) {
        writer_.abandon();
        finished_ms_ = context_.now_ms();
        is_down_ = false;
    }
    batches_.remove_if([this](const Entry& entry) {
        if (!entry.batch.empty()) return false;
        queued_bytes_ -= entry.batch.size_bytes();
        context_.memory.queued_bytes -= entry.batch.size_bytes();
        return true;
    });
    if (was_full) context_.tasks.wake_waiting();
}

// --- A change of the layout ---

bool PartitionQueue::holds_messages() const { return topic_.name() != kRetainedTopic; }

bool PartitionQueue::is_in_doubt(const Entry& entry) const {
    if (!writer_.is_sending() && !writer_.may_be_stored()) return false;
    const auto end = std::next(batches_.begin(), static_cast<std::ptrdiff_t>(1 + writer_.batches_ahead()));
    return std::any_of(batches_.begin(), end, [&](const Entry& each) { return &each == &entry; });
}

PartitionQueue::Fit PartitionQueue::fit_of(Entry& entry) {
    if (placement_.is_adopted() || !holds_messages()) return Fit::stays;
    if (entry.fit_version == placement_.target_version()) return entry.fit;
    entry.fit_version = placement_.target_version();
    entry.fit = Fit::stays;
    entry.batch.for_each([&](const RecordView& record, const RecordRun& /*run*/) {
        const std::optional<Placement::Place> target = placement_.target_of(record);
        const bool stays = target && target->topic == &topic_ && target->partition == partition();
        entry.fit = std::max(entry.fit, stays ? Fit::stays : target ? Fit::moves : Fit::unknown);
    });
    return entry.fit;
}

bool PartitionQueue::can_release_moved() {
    const auto knows_rights = [](const RecordRun& run) { return !run.source || run.source->rights().is_known; };
    bool can_release = true;
    for (Entry& entry : batches_) {
        const Fit fit = fit_of(entry);
        const bool can_move =
            fit == Fit::moves && !is_in_doubt(entry) && std::ranges::all_of(entry.batch.runs(), knows_rights);
        can_release = can_release && (fit == Fit::stays || can_move);
    }
    return can_release;
}

void PartitionQueue::take_moved(std::vector<Moved>& moved) {
    for (Entry& entry : batches_) {
        if (fit_of(entry) == Fit::stays) continue;
        assert(!is_in_doubt(entry));
        entry.mark = 0;
        rewrite(entry, [&](const RecordView& record, RecordRun& run) {
            const Placement::Place target = placement_.target_of(record).value_or(Placement::Place{&topic_});
            if (target.topic == &topic_ && target.partition == partition()) return true;
            moved.push_back({pack_record(record), std::move(run), target});
            return false;
        });
    }
    remove_empty();
}

// --- Sending ---

void PartitionQueue::poll() {
    while (!batches_.empty() && !batches_.front().is_lingering) {
        watch_for_outage();
        Entry& entry = batches_.front();
        // Close the batch also if it must wait: further records could keep it waiting for ever.
        if (entry.batch.is_open()) entry.batch.close(writer_.queue());
        if (const std::optional<WriteOutcome> outcome = writer_.take_outcome()) {
            on_outcome(*outcome);
            continue;
        }
        // Whatever a partition has stored went with it when its topic was deleted.
        if (partition().value >= topic_.partitions() && !writer_.is_sending() && writer_.may_be_stored())
            writer_.restart();
        if (writer_.is_sending()) return send_ahead();
        if (!may_send(entry)) return;
        if (!writer_.may_be_stored()) drop_outdated(entry);
        if (!entry.batch.empty())
            return send(entry, !holds_messages() || (placement_.may_write(topic_) && fit_of(entry) == Fit::stays));
        remove_empty();
    }
}

bool PartitionQueue::may_send(const Entry& entry) {
    const auto waits_for_copy = [](const RecordRun& run) { return run.after && !run.after->is_done; };
    if (std::ranges::any_of(entry.batch.runs(), waits_for_copy) || !context_.is_due(writer_.retry().due_ms()))
        return false;
    return fence_.is_ready();
}

// The records of a client that has moved are still stored if the leader takes them, since it may not repeat them.
void PartitionQueue::drop_outdated(Entry& entry) {
    const std::uint64_t least = std::max(fence_.least(), needs_of(entry.batch));
    const auto is_outdated = [least](const RecordRun& run) {
        return run.source && (run.source->is_dropped() || run.source->valid_to() < least);
    };
    if (std::ranges::none_of(entry.batch.runs(), is_outdated)) return;
    entry.mark = 0;
    bool has_reported = false;
    rewrite(entry, [&](const RecordView& record, RecordRun& run) {
        if (!is_outdated(run)) return true;
        if (MqttMessage(record).qos == QoS::at_most_once && !std::exchange(has_reported, true))
            context_.report_gap(
                "messages of QoS 0 are not stored, because another node has meanwhile taken or ended their session");
        if (!run.source->is_dropped()) {
            context_.environment.on_problem(MqttProblem::unavailable, 0,
                                            "a client's last unacknowledged publishes are left out, because it has "
                                            "gone on at another node");
        }
        run.source->drop();
        run.settle(1, Reason::session_taken_over, context_.tasks);
        return false;
    });
}

// A subscriber that has got a relayed message here may be at another node by now.
void PartitionQueue::add_headers(Entry& entry) {
    const std::uint64_t mark = is_in_doubt(entry) ? 0 : placement_.mark();
    bool lacks_mark = mark != 0 && mark != stored_mark_ && mark != entry.mark;
    if (!holds_messages() || (!lacks_mark && !entry.lacks_relay_headers)) return;
    if (lacks_mark) entry.mark = mark;
    entry.lacks_relay_headers = false;
    std::string position;
    rewrite(entry, [&](RecordView& record, const RecordRun& run) {
        const MqttMessage message(record);
        if (lacks_mark && !message.follows_seam) record.headers.push_back({kSeamHeader, as_bytes("1")});
        lacks_mark = false;
        if (!run.relayed_at || message.relayed_at || message.qos != QoS::at_most_once) return true;
        position = std::to_string(*run.relayed_at);
        record.headers.push_back({kRelayedHeader, as_bytes(position)});
        return true;
    });
}

RequestStamp PartitionQueue::on_sending(Entry& entry, std::uint64_t needs) {
    assert(!entry.is_lingering);
    entry.first_sent_ms = std::min(entry.first_sent_ms, context_.now_ms());
    last_sent_ms_ = context_.now_ms();
    context_.has_sent_batch = true;
    RequestStamp stamp;
    stamp.fence = fence_.stamp(entry.valid_to, needs, is_unannounced(entry.batch));
    stamp.linger_ms = entry.may_linger ? context_.linger.left_ms(context_.now_ms()) : std::uint16_t{0};
    stamp.skips_sync = entry.skips_sync && !holds_messages();
    return stamp;
}

// A batch that is out of place is sent only to learn whether it is stored.
void PartitionQueue::send(Entry& entry, bool is_placed) {
    if (is_placed) entry.valid_to = placement_.read_to();
    for (const RecordRun& run : entry.batch.runs()) {
        if (run.source) entry.valid_to = std::min(entry.valid_to, run.source->valid_to());
    }
    const std::uint64_t needs = needs_of(entry.batch);
    if (!writer_.may_be_stored() && (!is_placed || entry.valid_to < needs)) return;
    assert(writer_.may_be_stored() || entry.valid_to >= fence_.least());
    add_headers(entry);
    const RequestStamp stamp = on_sending(entry, needs);
    writer_.send(
        topic_.name(), topic_.max_batch_bytes(), [this](const WriteOutcome& outcome) { on_outcome(outcome); }, stamp);
}

// The batches are spread over the round trip. Anything unusual waits until its batch is the oldest.
void PartitionQueue::send_ahead() {
    const std::size_t sent = 1 + writer_.batches_ahead();
    if (round_trip_ms_ < kLongRoundTripMs || batches_.size() <= sent || !writer_.can_send_ahead()) return;
    if (!context_.is_due(last_sent_ms_ + round_trip_ms_ / limits::kBatchesInFlight)) return;
    Entry& entry = *std::next(batches_.begin(), static_cast<std::ptrdiff_t>(sent));
    const auto is_usual = [](const RecordRun& run) { return !run.after && !(run.source && run.source->is_outdated()); };
    const std::uint64_t needs = needs_of(entry.batch);
    if (is_down_ || entry.is_lingering || !std::ranges::all_of(entry.batch.runs(), is_usual) ||
        placement_.read_to() < needs)
        return;
    if (holds_messages() && !(placement_.may_write(topic_) && placement_.is_adopted())) return;
    add_headers(entry);
    entry.valid_to = placement_.read_to();
    writer_.send_ahead(topic_.name(), entry.batch.records(), on_sending(entry, needs));
}

void PartitionQueue::on_outcome(const WriteOutcome& outcome) {
    const Status& status = outcome.status;
    Entry& entry = batches_.front();
    context_.read_clock();
    is_disk_full_ = status.code == ErrorCode::disk_full;
    if (fence_.on_outcome(outcome)) return;
    if (status.ok())
        round_trip_ms_ =
            (3 * round_trip_ms_ + std::min(context_.now_ms() - entry.first_sent_ms, kLongestRoundTripMs)) / 4;
    if (status.ok()) known_leaders_ = topic_.leader_changes();
    if (status.ok() && entry.mark != 0) stored_mark_ = entry.mark;
    if (outcome.records != 0) entry.mark = 0;
    entry.fit_version = 0;
    entry.batch.settle(outcome.records, status.ok() ? Reason::success : Reason::quota_exceeded, context_.tasks);
    if (!status.ok()) {
        const std::string action = "write to the topic '" + topic_.name() + "'";
        topic_.on_error(status.code);
        if (outcome.records == 0) return context_.report_if_lasting(writer_.retry(), action, status);
        // The topic has changed since the batch was built.
        context_.environment.on_problem(MqttProblem::too_large, 0, "cannot " + action + ": " + status.message);
    }
    if (entry.batch.empty()) remove_empty();
}

void PartitionQueue::watch_for_outage() {
    if (is_down_ || (!is_disk_full_ && !context_.is_due(std::max(oldest_batch_ms(), finished_ms_) + kOutageMs))) return;
    is_down_ = true;
    context_.tasks.wake_waiting();
    if (!holds_messages()) return;
    for (Entry& entry : batches_) {
        entry.batch.for_each([&](const RecordView& record, const RecordRun& run) {
            // The batch may be stored and delivered, with only its acknowledgement lost.
            const bool may_be_delivered =
                entry.first_sent_ms != kNeverMs && record.timestamp_ms <= topic_.offered_until_ms();
            if (!run.relayed_at && !may_be_delivered) on_stranded_(record, entry.first_sent_ms);
        });
        entry.batch.set_relayed(table_.tail().position());
        entry.lacks_relay_headers = true;
    }
}

}  // namespace sedge::gateway::mqtt
