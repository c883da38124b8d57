#include "node/gateway/mqtt/client/session_delivery.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
SessionDelivery::SessionDelivery(SessionCore& core, DeliveryState stored)
    : core_(core),
      window_(core, std::move(stored.in_flight), stored.last_id),
      subscriptions_(core, *this, *this, std::move(stored.subscriptions), std::move(stored.cursors)),
      begun_ms_(core.context().now_ms()),
      begun_at_(core.services.table.tail().position()) {
    is_cut_open_ = subscriptions_.has_scans();
    for (const std::string& name : stored.owed_retained) owe(name, OwedMessages::Record::not_expected);
}

bool SessionDelivery::may_deliver() {
    if (!core_.wire.is_accepted() || !core_.wire.has_socket() || subscriptions_.is_subscribing()) return false;
    if (!core_.rights->is_known) core_.task.wait();
    return core_.rights->is_known && !core_.context().is_stopping;
}

void SessionDelivery::advance() {
    is_cut_open_ = subscriptions_.has_scans();
    if (!may_deliver()) return;
    if (!subscriptions_.resume() || !send_repeats()) return;
    for (const std::string& name : subscriptions_.take_deferred()) owe(name, OwedMessages::Record::not_expected);
    send_records();
    if (owed_ && !is_cut_open_) send_owed();
    if (has_refused_shared_ && window_.has_capacity(QoS::at_least_once)) {
        has_refused_shared_ = false;
        core_.context().tasks.wake_waiting();
    }
}

void SessionDelivery::send_records() {
    FeedReader& reader = *subscriptions_.reader();
    for (std::size_t steps = kRetainedScanStep;;) {
        const SubscriptionSet::Scan* scan = subscriptions_.next_scan();
        const std::vector<TopicOffsets>* place = scan != nullptr ? subscriptions_.place_of(*scan) : nullptr;
        is_cut_open_ = scan != nullptr && place == nullptr;
        if (is_cut_open_) return;
        reader.hold_at(place);
        if (window_.has_capacity(QoS::at_most_once)) reader.catch_up();
        if (scan == nullptr || !reader.has_reached_hold() || !send_retained(*scan, steps)) return;
    }
}

// --- From the feeds and the shares ---

// Its session was claimed after the message was relayed, so it may have got that in an earlier connection. The ballot
// does not tell that, since a node may claim while it is behind with the log.
bool SessionDelivery::may_have_got(const MqttMessage& message) const {
    return message.relayed_at && core_.is_persistent() && begun_at_ > *message.relayed_at;
}

// QoS 0 is not kept for a client that is away. That also keeps a successor with older cursors from repeating it.
bool SessionDelivery::offer(const MqttMessage& message, const RecordPlace& place, bool is_backlog) {
    if (subscriptions_.must_wait_at(message, place)) return false;
    if (early_ && early_->on_read({place.feed->name(), place.partition}, message.number) && message.may_be_early())
        return true;
    std::optional<DeliveryTerms> terms = subscriptions_.terms_for(message, place);
    if (!terms || (is_backlog && terms->qos == QoS::at_most_once) || may_have_got(message)) return true;
    if (is_backlog) std::erase_if(terms->others, [](const CopyTerms& each) { return each.qos == QoS::at_most_once; });
    if (message.is_repeated) {
        if (core_.is_persistent() && terms->qos != QoS::at_most_once) place.feed->report_withheld();
        return true;
    }
    if (!may_deliver() || window_.next_repeat() != nullptr || is_cut_open_) return false;
    if (core_.context().ages.skips_expired(message) || core_.services.relay.has_overtaken(message, place)) return true;
    if (!core_.rights->allows(Operation::read, place.feed->name(), message.record.key)) return true;
    if (!window_.has_capacity(terms->qos, &message)) return false;
    has_changed_ = window_.send(message, *terms, {0, place}) || has_changed_;
    on_sent(message, place);
    return true;
}

void SessionDelivery::offer_relayed(const MqttMessage& message, std::string_view topic, std::uint64_t sent_after_ms) {
    // It may have reached an earlier connection at another node.
    if (sent_after_ms < begun_ms_ && core_.is_persistent()) return;
    if (early_ && early_->has_taken(message.number) && message.may_be_early()) return;
    const std::optional<DeliveryTerms> terms = subscriptions_.terms_for(message, {});
    if (!terms || !core_.wire.is_accepted() || !core_.rights->allows(Operation::read, topic, message.record.key))
        return;
    if (window_.has_capacity(QoS::at_most_once, &message)) {
        window_.send(message, *terms, {});
        on_sent(message);
    } else if (!message.topic.starts_with("$SYS/")) {
        core_.context().report_gap("a subscriber misses a message of QoS 0 of '" + std::string(excerpt(message.topic)) +
                                   "', because it reads too slowly during an outage");
    }
}

// A persistent session could move to another node before the record is stored, and get it again there.
void SessionDelivery::offer_queued(const MqttMessage& message, std::string_view topic, PartitionIndex partition,
                                   bool may_be_early) {
    if (core_.is_persistent()) return;
    const std::optional<DeliveryTerms> terms = subscriptions_.terms_for(message, {});
    if (!terms) return;
    const FeedReader& reader = *subscriptions_.reader();
    const bool is_possible = may_be_early && reader.is_fitted() && !reader.is_behind() && !subscriptions_.has_scans() &&
                             may_deliver() && window_.has_capacity(QoS::at_most_once, &message) &&
                             core_.rights->allows(Operation::read, topic, message.record.key);
    if (!early_) early_ = std::make_unique<EarlyLanes>();
    early_->follow_routes(core_.services.mesh.routes().version());
    if (!early_->take({topic, partition}, message.number, is_possible)) return;
    window_.send(message, *terms, {});
    ++core_.context().counters.early_deliveries;
}

void SessionDelivery::on_requeued(const MqttMessage& message) {
    if (early_) message.may_be_early() ? early_->on_requeued(message.number) : early_->renew();
}

void SessionDelivery::on_subscribed() {
    if (early_) early_->renew();
}

// The plan checks a member for the topics of the present rules. It may still lack a former one, or a key under which
// a record is not delivered.
ShareMember::Outcome SessionDelivery::offer_shared(std::string_view share, const MqttMessage& message,
                                                   const ShareReceipt& receipt) {
    if (may_have_got(message)) return Outcome::done;
    const DeliveryTerms terms(*subscriptions_.find(share), message);
    const std::string_view topic =
        receipt.place.feed != nullptr ? std::string_view(receipt.place.feed->name()) : receipt.relayed_to;
    const bool is_ready =
        may_deliver() && window_.next_repeat() == nullptr && window_.has_capacity(terms.qos, &message);
    const bool may_read = core_.rights->allows(Operation::read, topic, message.record.key);
    if (is_ready && !may_read && may_serve_share(core_.services.mesh, *core_.rights, share)) return Outcome::unreadable;
    if (!is_ready || !may_read) {
        has_refused_shared_ = true;
        return Outcome::refused;
    }
    return window_.send(message, terms, receipt) ? Outcome::unacknowledged : Outcome::done;
}

// --- Messages that were in flight ---

// The rules may have changed since the message was stored, and must not hand it to the readers of another topic.
bool SessionDelivery::may_read_retained(const MqttMessage& message) const {
    const auto may_read = [&](const MappedTopic& topic) {
        return core_.rights->allows(Operation::read, topic.name(), as_bytes(message.topic));
    };
    const MappedTopic* holder = core_.services.retained.holder_of(message.topic);
    return may_read(core_.services.mesh.topic_of(message.topic)) && (holder == nullptr || may_read(*holder));
}

// Returns true if none is left.
bool SessionDelivery::send_repeats() {
    while (const InFlightMessage* stored = window_.next_repeat()) {
        if (!window_.has_capacity(stored->qos) || !repeat(*stored)) return false;
        has_changed_ = true;
    }
    return true;
}

// Returns false if the message must first be loaded, or waits for memory.
bool SessionDelivery::repeat(const InFlightMessage& stored) {
    if (stored.is_retained && !stored.is_released) return repeat_retained(stored);
    std::optional<MqttMessage> message;
    RecordPlace place;
    TopicFeed* feed = stored.is_released ? nullptr : core_.services.feeds.find(stored.topic);
    if (feed != nullptr) core_.services.mesh.follow(stored.topic).on_named(stored.tag);
    const bool is_missing = feed != nullptr && !core_.services.mesh.follow(stored.topic).is_written() &&
                            core_.services.mesh.follow(stored.topic).seen_id_tag() == 0U;
    if (feed != nullptr && !is_missing && core_.rights->allows_some(Operation::read, stored.topic)) {
        if (!feed->need() || feed->awaits_partitions(stored.tag, std::size_t{stored.partition.value} + 1))
            return core_.not_yet();
        place = {feed, stored.tag, stored.partition, stored.offset, stored.epoch};
        if (feed->still_has(stored.tag, stored.partition, stored.offset)) {
            const RecordChunk* chunk = feed->chunk_at(stored.partition, stored.offset, core_.task.number());
            if (chunk == nullptr) return false;
            const auto records = chunk->records_from(stored.offset);
            const bool is_same =
                !records.empty() && records.front().offset == stored.offset && !records.front().message.is_repeated &&
                (stored.epoch == Epoch{} || stored.tag != feed->tag() || records.front().epoch == stored.epoch);
            if (is_same) message = records.front().message;
            if (message && !core_.rights->allows(Operation::read, stored.topic, message->record.key)) message.reset();
        }
    }
    if (message && !window_.has_capacity(stored.qos, &*message)) return false;
    if (message && message->retain && owed_) owed_->settle(message->topic);
    window_.repeat(message ? &*message : nullptr, message ? subscriptions_.terms_for(*message, place) : std::nullopt);
    return true;
}

// A newer retained message must not precede the backlog, which has no records of QoS 0.
bool SessionDelivery::repeat_retained(const InFlightMessage& stored) {
    if (!core_.services.retained.need()) return core_.not_yet();
    std::optional<MqttMessage> message = core_.services.retained.find(stored.topic);
    if (message && !may_read_retained(*message)) message.reset();
    if (message && !window_.has_capacity(stored.qos, &*message)) return false;
    if (message && stored.offset != Offset{} && message->record.timestamp_ms != stored.offset.value) {
        using enum OwedMessages::Record;
        owe(stored.topic, message->qos == QoS::at_most_once ? not_expected : expected);
        message.reset();
    }
    window_.repeat(message ? &*message : nullptr, message ? subscriptions_.terms_for(*message, {}) : std::nullopt);
    return true;
}

// --- Retained messages ---

// Returns true if the scan has ended. It holds only the next topic, however many messages match.
bool SessionDelivery::send_retained(const SubscriptionSet::Scan& scan, std::size_t& steps) {
    const auto& [filter, subscription] = *scan.subscription;
    std::string from = subscription.retained_from.value_or("");
    while (const auto found = core_.services.retained.next(filter, from, steps, scan.cut->horizon())) {
        const MqttMessage& message = found->message;
        DeliveryTerms terms(subscription, message);
        const bool is_own = subscription.no_local && message.no_local_id == core_.client_id();
        const bool is_wanted = !is_own && may_read_retained(message) && !subscriptions_.leaves_out(scan, message);
        if (is_wanted && found->is_late) {
            if (owed_ && owed_->is_full()) {
                subscriptions_.renew_scan(std::string(message.topic));
                return true;
            }
            owe(message.topic, OwedMessages::Record::expected);
        } else if (is_wanted) {
            if (!window_.has_capacity_for_retained(terms.qos, message)) {
                subscriptions_.advance_scan(std::string(message.topic));
                return false;
            }
            window_.send(message, terms.as_retained(), {});
            on_sent(message);
            has_changed_ = true;
        }
        from.assign(message.topic).push_back('\0');
    }
    if (steps == 0) {
        subscriptions_.advance_scan(std::move(from));
        core_.task.yield();
        return false;
    }
    subscriptions_.advance_scan(std::nullopt);
    --steps;
    return true;
}

void SessionDelivery::owe(std::string_view name, OwedMessages::Record record) {
    if (!owed_) owed_ = std::make_unique<OwedMessages>(core_);
    owed_->add(name, record);
}

void SessionDelivery::send_owed() {
    while (const std::optional<MqttMessage> message = owed_->next(*subscriptions_.reader())) {
        std::optional<DeliveryTerms> terms = subscriptions_.terms_for(*message, {});
        if (terms && may_read_retained(*message)) {
            if (!window_.has_capacity_for_retained(terms->qos, *message)) return;
            window_.send(*message, terms->as_retained(), {});
            subscriptions_.on_sent(*message);
        }
        owed_->settle(message->topic);
        has_changed_ = true;
    }
    if (owed_->empty()) owed_.reset();
}

void SessionDelivery::on_sent(const MqttMessage& message, const RecordPlace& place) {
    subscriptions_.on_sent(message, place);
    if (message.retain && owed_) owed_->settle(message.topic);
}

// --- Storing ---

void SessionDelivery::on_tick() {
    subscriptions_.forget_passed_starts();
    FeedReader* reader = subscriptions_.reader();
    lag_.note(core_.context().now_ms(), reader != nullptr && reader->is_behind() ? reader->lag() : 0);
    if (!core_.is_persistent() || reader == nullptr || core_.context().now_ms() < next_checkpoint_ms_) return;
    next_checkpoint_ms_ =
        core_.context().now_ms() + kCheckpointMs * (1 + subscriptions_.size_bytes() / kCheckpointBytes);
    if (has_changed_ || reader->progress() >= stored_progress_ + kCheckpointRecords) {
        core_.lease->write_soon(reader->sync_policy());
    }
}

void SessionDelivery::suspend() {
    subscriptions_.suspend();
    if (owed_) owed_->suspend();
    window_.return_shared();
}

DeliveryState SessionDelivery::snapshot() {
    DeliveryState state;
    subscriptions_.store_into(state);
    note_stored(state);
    return state;
}

bool SessionDelivery::store_changes_into(SessionDelta& delta) {
    if (!subscriptions_.store_changes_into(delta)) return false;
    note_stored(delta.state.delivery);
    return true;
}

void SessionDelivery::note_stored(DeliveryState& state) {
    if (core_.is_persistent()) window_.store_into(state);
    if (core_.is_persistent() && owed_) state.owed_retained = owed_->names();
    if (FeedReader* reader = subscriptions_.reader()) stored_progress_ = reader->progress();
    has_changed_ = false;
}

}  // namespace sedge::gateway::mqtt
