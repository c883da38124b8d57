#include "node/gateway/mqtt/client/session_delivery.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

DeliveryTerms terms_of_one(const StoredSubscription& subscription, const MqttMessage& message, bool retain) {
    DeliveryTerms terms{std::min(subscription.qos, message.qos), retain};
    if (subscription.identifier != 0) terms.identifiers.push_back(subscription.identifier);
    return terms;
}

}  // namespace

SessionDelivery::SessionDelivery(SessionCore& core, DeliveryState stored)
    : core_(core),
      window_(core, std::move(stored.in_flight), stored.last_id),
      subscriptions_(core, *this, *this, std::move(stored.subscriptions), std::move(stored.cursors)) {}

bool SessionDelivery::may_deliver() {
    if (!core_.wire.is_accepted() || !core_.wire.has_socket() || subscriptions_.is_subscribing()) return false;
    if (!core_.rights->is_known) core_.task.wait();
    return core_.rights->is_known && !core_.context().is_stopping;
}

void SessionDelivery::advance() {
    if (!may_deliver()) return;
    if (std::exchange(must_check_shares_, false)) subscriptions_.drop_forbidden_shares();
    if (!send_repeats() || !send_retained()) return;
    if (window_.has_capacity(QoS::at_most_once)) subscriptions_.reader()->catch_up();
    if (has_refused_shared_ && window_.has_capacity(QoS::at_least_once)) {
        has_refused_shared_ = false;
        core_.context().tasks.wake_waiting();
    }
}

// --- From the feeds and the shares ---

// QoS 0 is not kept for a client that is away. That also keeps a successor with older cursors from repeating it.
bool SessionDelivery::offer(const MqttMessage& message, const RecordPlace& place, bool is_backlog) {
    const std::optional<DeliveryTerms> terms = subscriptions_.terms_for(message, place);
    if (!terms || (is_backlog && terms->qos == QoS::at_most_once)) return true;
    if (!may_deliver() || window_.next_repeat() != nullptr || subscriptions_.has_retained_scans()) return false;
    if (message.is_expired(core_.context().wall_ms())) return true;
    if (!core_.rights->allows(Operation::read, place.feed->name())) return true;
    if (!window_.has_capacity(terms->qos)) return false;
    has_changed_ = window_.send(message, *terms, {0, place}) || has_changed_;
    return true;
}

ShareMember::Outcome SessionDelivery::offer_shared(std::string_view share, const MqttMessage& message,
                                                   const ShareReceipt& receipt) {
    const StoredSubscription& subscription = *subscriptions_.find(share);
    const DeliveryTerms terms = terms_of_one(subscription, message, subscription.retain_as_published && message.retain);
    if (!may_deliver() || window_.next_repeat() != nullptr || !window_.has_capacity(terms.qos) ||
        !core_.rights->allows(Operation::read, receipt.place.feed->name())) {
        has_refused_shared_ = true;
        return Outcome::refused;
    }
    return window_.send(message, terms, receipt) ? Outcome::unacknowledged : Outcome::done;
}

// --- Messages that were in flight ---

bool SessionDelivery::may_read_retained(const MqttMessage& message) const {
    return core_.rights->allows(Operation::read, core_.services.mesh.topic_of(message.topic).name());
}

// Returns true if none is left.
bool SessionDelivery::send_repeats() {
    while (const InFlightMessage* stored = window_.next_repeat()) {
        if (!window_.has_capacity(stored->qos) || !repeat(*stored)) return false;
        has_changed_ = true;
    }
    return true;
}

// Returns false if the message must first be loaded.
bool SessionDelivery::repeat(const InFlightMessage& stored) {
    std::optional<MqttMessage> message;
    RecordPlace place;
    TopicFeed* feed = stored.is_retained ? nullptr : core_.services.feeds.find(stored.topic);
    if (!stored.is_released && stored.is_retained) {
        if (!core_.services.retained.need()) return core_.not_yet();
        message = core_.services.retained.find(stored.topic);
        if (message && !may_read_retained(*message)) message.reset();
    } else if (!stored.is_released && feed != nullptr && core_.rights->allows(Operation::read, stored.topic)) {
        if (!feed->need()) return core_.not_yet();
        place = {feed, stored.tag, stored.partition, stored.offset};
        if (stored.tag == feed->tag() && !feed->has_lost(stored.partition, stored.offset)) {
            const RecordChunk* chunk = feed->chunk_at(stored.partition, stored.offset, core_.task.number());
            if (chunk == nullptr) return false;
            const auto records = chunk->records_from(stored.offset);
            if (!records.empty() && records.front().offset == stored.offset) message = records.front().message;
        }
    }
    DeliveryTerms terms{stored.qos, stored.is_retained};
    if (message) terms = subscriptions_.terms_for(*message, place).value_or(terms);
    window_.repeat(message ? &*message : nullptr, terms);
    return true;
}

// --- Retained messages ---

// Returns true if none is left. A scan holds only the next topic, however many messages match.
bool SessionDelivery::send_retained() {
    RetainedStore& retained = core_.services.retained;
    std::size_t steps = kRetainedScanStep;
    while (auto* scan = subscriptions_.next_retained_scan()) {
        if (!retained.need()) return core_.not_yet();
        auto& [filter, subscription] = *scan;
        std::string from = subscription.retained_from.value_or("");
        while (const std::optional<MqttMessage> message = retained.next(filter, from, steps)) {
            const DeliveryTerms terms = terms_of_one(subscription, *message, true);
            const bool is_own = subscription.no_local && message->no_local_id == core_.client_id();
            if (!is_own && may_read_retained(*message)) {
                if (!window_.has_capacity(terms.qos) || window_.retained_name_bytes() > kMaxRetainedNameBytesInFlight) {
                    subscription.retained_from = std::string(message->topic);
                    return false;
                }
                window_.send(*message, terms, {});
                has_changed_ = true;
            }
            from.assign(message->topic).push_back('\0');
        }
        if (steps == 0) {
            subscription.retained_from = std::move(from);
            core_.task.yield();
            return false;
        }
        subscription.retained_from.reset();
        --steps;
    }
    return true;
}

// --- Storing ---

void SessionDelivery::on_tick() {
    subscriptions_.forget_passed_starts();
    FeedReader* reader = subscriptions_.reader();
    if (!core_.is_persistent() || reader == nullptr || core_.context().now_ms() < next_checkpoint_ms_) return;
    next_checkpoint_ms_ =
        core_.context().now_ms() + kCheckpointMs * (1 + subscriptions_.size_bytes() / kCheckpointBytes);
    if (has_changed_ || reader->progress() >= stored_progress_ + kCheckpointRecords) {
        core_.lease->write(SessionLease::Content::state);
    }
}

void SessionDelivery::suspend() {
    subscriptions_.suspend();
    window_.return_shared();
}

DeliveryState SessionDelivery::snapshot() {
    DeliveryState state;
    subscriptions_.store_into(state);
    if (core_.is_persistent()) window_.store_into(state);
    if (FeedReader* reader = subscriptions_.reader()) stored_progress_ = reader->progress();
    has_changed_ = false;
    return state;
}

}  // namespace sedge::gateway::mqtt
