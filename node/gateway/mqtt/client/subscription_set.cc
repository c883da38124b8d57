#include "node/gateway/mqtt/client/subscription_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/codec/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

bool is_shared(std::string_view text) { return text.starts_with(kSharePrefix); }

std::size_t subscription_bytes(std::string_view text, const StoredSubscription& subscription) {
    constexpr std::size_t kFixedBytes = 200, kTopicBytes = 64, kOffsetBytes = 9;
    std::size_t bytes = kFixedBytes + text.size();
    for (const TopicOffsets& each : subscription.since) {
        bytes += kTopicBytes + each.topic.size() + kOffsetBytes * each.offsets.size();
    }
    return bytes;
}

}  // namespace

SubscriptionSet::SubscriptionSet(SessionCore& core, FeedTarget& target, ShareMember& member, Subscriptions stored,
                                 std::vector<TopicOffsets> cursors)
    : core_(core), target_(target), member_(member), subscriptions_(std::move(stored)), cursors_(std::move(cursors)) {
    recount();
}

SubscriptionSet::~SubscriptionSet() {
    suspend();
    core_.context().memory.subscription_bytes -= bytes_;
}

void SubscriptionSet::recount() {
    std::size_t bytes = 0;
    has_no_local_ = false;
    wildcards_.clear();
    for (const Subscriptions::value_type& each : subscriptions_) {
        bytes += subscription_bytes(each.first, each.second);
        has_no_local_ = has_no_local_ || each.second.no_local;
        if (!is_shared(each.first) && has_wildcard(each.first)) wildcards_.push_back(&each);
    }
    core_.context().memory.subscription_bytes += bytes - std::exchange(bytes_, bytes);
}

std::vector<TopicFeed*> SubscriptionSet::feeds_of(std::string_view filter) const {
    std::vector<TopicFeed*> feeds;
    core_.services.feeds.add_feeds_of(filter, feeds);
    return feeds;
}

// --- With and without a connection ---

// A topic for which no cursor is stored has come with a new rule, and is read from its end.
bool SubscriptionSet::resume() {
    if (reader_) return true;
    std::vector<TopicFeed*> feeds;
    for (const auto& [text, subscription] : subscriptions_) {
        if (!is_shared(text)) core_.services.feeds.add_feeds_of(text, feeds);
    }
    if (!std::ranges::all_of(feeds, &TopicFeed::need)) return core_.not_yet();
    if (!positioning_) positioning_ = std::make_unique<Positioning>();
    if (!positioning_->ends) positioning_->ends.emplace(feeds, core_.task.number());
    const EndsQuery& query = *positioning_->ends;
    if (!query.is_done()) return false;
    FeedReader& reader = reader_.emplace(core_.services.feeds, target_, core_.task);
    for (const auto& [feed, ends] : query.ends()) reader.attach(*feed, *ends, find_offsets(cursors_, feed->name()));
    for (const auto& [text, subscription] : subscriptions_) link(text);
    cursors_ = std::vector<TopicOffsets>();
    positioning_.reset();
    return true;
}

void SubscriptionSet::suspend() {
    positioning_.reset();
    if (!reader_) return;
    cursors_ = reader_->positions();
    reader_.reset();
    for (const auto& [text, subscription] : subscriptions_) {
        if (is_shared(text)) core_.services.shares.directory().leave(text, member_);
    }
}

// `text` is a key of subscriptions_.
void SubscriptionSet::link(const std::string& text) {
    if (!is_shared(text)) return reader()->add_filter(text);
    core_.services.shares.directory().join(text, member_);
    core_.context().tasks.wake_waiting();
}

SubscriptionSet::Subscriptions::iterator SubscriptionSet::remove(Subscriptions::iterator subscription) {
    const std::string& text = subscription->first;
    is_shared(text) ? core_.services.shares.directory().leave(text, member_) : reader()->remove_filter(text);
    return subscriptions_.erase(subscription);
}

void SubscriptionSet::store_into(DeliveryState& state) {
    for (const auto& each : subscriptions_) {
        if (core_.is_persistent() || is_shared(each.first)) state.subscriptions.insert(each);
    }
    if (core_.is_persistent()) state.cursors = reader_ ? reader_->positions() : cursors_;
}

// --- Subscribing ---

// A plain subscription gets what the user may read of its topics. A member of a share must be able to take any message.
Reason SubscriptionSet::check(std::string_view text) const {
    const auto parsed = parse_subscription(text);
    if (!parsed) return Reason::topic_filter_invalid;
    if (is_shared(text) && text.size() > kMaxSharedFilterBytes) return Reason::quota_exceeded;
    const std::vector<MappedTopic*> topics = core_.services.mesh.topics_of_filter(parsed->filter);
    const auto may_read = [&](const MappedTopic* topic) {
        return core_.rights->allows(Operation::read, topic->name());
    };
    const bool is_allowed =
        is_shared(text) ? std::ranges::all_of(topics, may_read) : std::ranges::any_of(topics, may_read);
    return is_allowed ? Reason::success : Reason::not_authorized;
}

// Returns whether the topics' ends and the retained messages are known; nothing while that is open. The cursors stand
// still meanwhile, so that they do not pass the ends.
std::optional<bool> SubscriptionSet::position(const Subscribe& subscribe) {
    EngineContext& context = core_.context();
    std::vector<TopicFeed*> feeds;
    bool wants_retained = false;
    for (const SubscribeEntry& entry : subscribe.entries) {
        if (check(entry.filter) != Reason::success) continue;
        core_.services.feeds.add_feeds_of(parse_subscription(entry.filter).value_or(SubscriptionFilter()).filter,
                                          feeds);
        wants_retained |= !is_shared(entry.filter) && entry.retain_handling != RetainHandling::do_not_send;
    }
    if (!positioning_) {
        positioning_ = std::make_unique<Positioning>(Positioning{{}, {}, context.now_ms() + kSubscribeTimeoutMs});
        reader()->freeze();
    }
    if (context.now_ms() >= positioning_->deadline_ms) return false;
    RetainedStore& retained = core_.services.retained;
    if (wants_retained) retained.need();
    std::optional<EndsQuery>& query = positioning_->ends;
    const auto is_queried = [&](const TopicFeed* feed) {
        return std::ranges::any_of(query->ends(), [&](const auto& each) { return each.first == feed; });
    };
    if (!query || (query->is_done() && (!query->is_complete() || !std::ranges::all_of(feeds, is_queried)))) {
        query.emplace(feeds, core_.task.number());
        positioning_->retained_sync.reset();
    }
    if (!query->is_done()) return std::nullopt;
    if (!wants_retained) return true;
    if (!positioning_->retained_sync) positioning_->retained_sync = retained.tail().request_sync();
    if (retained.tail().is_synced(*positioning_->retained_sync)) return true;
    return std::nullopt;
}

Handling SubscriptionSet::on_subscribe(const Subscribe& subscribe) {
    if (!core_.rights->is_known) return core_.wait();
    const std::optional<bool> is_positioned = position(subscribe);
    if (!is_positioned) return core_.wait();
    const std::unique_ptr<Positioning> positioning = std::move(positioning_);
    const auto& identifiers = subscribe.properties.subscription_ids;
    Suback suback{subscribe.id};
    bool must_store = false;
    for (const SubscribeEntry& entry : subscribe.entries) {
        const std::string filter = "'" + std::string(excerpt(entry.filter)) + "'";
        Reason reason = check(entry.filter);
        if (reason == Reason::topic_filter_invalid) {
            core_.wire.report(MqttProblem::malformed, "the topic filter " + filter + " is invalid");
        } else if (reason == Reason::quota_exceeded) {
            core_.wire.report(MqttProblem::limit, "the shared subscription " + filter + " has more than 1024 bytes");
        } else if (reason == Reason::not_authorized) {
            core_.wire.report(MqttProblem::not_authorized,
                              "user '" + core_.terms.user + "' may not read the topics of the filter " + filter);
        } else if (!*is_positioned || !positioning->ends) {
            core_.wire.report(MqttProblem::unavailable, "the topics of the filter " + filter + " cannot be read");
            reason = Reason::unspecified_error;
        } else {
            reason = add(entry, identifiers.empty() ? 0 : identifiers.front(), *positioning->ends);
        }
        must_store = must_store || (!is_failure(reason) && (core_.is_persistent() || is_shared(entry.filter)));
        suback.reasons.push_back(reason);
    }
    recount();
    if (must_store) core_.store_before_sending();
    core_.wire.send_in_order(suback);
    return Handling::done;
}

// A slot stores no packet ids, and so cannot promise QoS 2.
Reason SubscriptionSet::add(const SubscribeEntry& entry, std::uint32_t identifier, const EndsQuery& ends) {
    const bool is_share = is_shared(entry.filter);
    auto found = subscriptions_.find(entry.filter);
    const bool is_new = found == subscriptions_.end();
    if (is_new) {
        const auto feeds = feeds_of(parse_subscription(entry.filter).value_or(SubscriptionFilter()).filter);
        StoredSubscription added;
        for (const TopicFeed* feed : feeds) added.since.push_back(ends.offsets_of(*feed));
        if (!is_share) std::erase_if(added.since, [&](const TopicOffsets& each) { return reader()->has_passed(each); });
        if (const auto* birth = core_.services.shares.birth_of(entry.filter)) added.since = *birth;
        const std::size_t bytes = subscription_bytes(entry.filter, added);
        if (subscriptions_.size() >= kMaxSubscriptions || bytes_ + bytes > kMaxSubscriptionBytes ||
            core_.context().memory.subscription_bytes >= kMaxTotalSubscriptionBytes ||
            (is_share && !core_.services.shares.has_capacity_for(entry.filter)) ||
            ((core_.is_persistent() || is_share) && !core_.services.writer.table().has_capacity())) {
            core_.wire.report(MqttProblem::limit, "the session, the node or the mesh has too many subscriptions");
            return Reason::quota_exceeded;
        }
        bytes_ += bytes;
        core_.context().memory.subscription_bytes += bytes;
        for (const auto& [feed, offsets] : ends.ends()) {
            if (!is_share && std::ranges::count(feeds, feed) > 0) reader()->attach(*feed, *offsets, nullptr);
        }
        found = subscriptions_.emplace(entry.filter, std::move(added)).first;
        link(found->first);
    }
    StoredSubscription& subscription = found->second;
    subscription.qos = is_share ? std::min(entry.qos, QoS::at_least_once) : entry.qos;
    subscription.no_local = entry.no_local;
    subscription.retain_as_published = entry.retain_as_published;
    subscription.identifier = identifier;
    const RetainHandling handling = entry.retain_handling;
    if (!is_share && (handling == RetainHandling::send || (handling == RetainHandling::send_if_new && is_new))) {
        subscription.retained_from.emplace();
    }
    may_have_scans_ = may_have_starts_ = true;
    return static_cast<Reason>(subscription.qos);
}

void SubscriptionSet::on_unsubscribe(const Unsubscribe& unsubscribe) {
    Unsuback unsuback{unsubscribe.id};
    for (const std::string_view text : unsubscribe.filters) {
        const auto found = subscriptions_.find(text);
        if (found == subscriptions_.end()) {
            unsuback.reasons.push_back(parse_subscription(text) ? Reason::no_subscription_existed
                                                                : Reason::topic_filter_invalid);
            continue;
        }
        if (core_.is_persistent() || is_shared(text)) core_.store_before_sending();
        remove(found);
        unsuback.reasons.push_back(Reason::success);
    }
    recount();
    core_.wire.send_in_order(unsuback);
}

// --- Upkeep ---

bool SubscriptionSet::has_shares() const {
    const auto first = subscriptions_.lower_bound(kSharePrefix);
    return first != subscriptions_.end() && is_shared(first->first);
}

void SubscriptionSet::drop_forbidden_shares() {
    auto each = subscriptions_.lower_bound(kSharePrefix);
    while (each != subscriptions_.end() && is_shared(each->first)) {
        if (check(each->first) == Reason::success) {
            ++each;
            continue;
        }
        core_.wire.report(
            MqttProblem::not_authorized,
            "user '" + core_.terms.user + "' may no longer be a member of '" + std::string(excerpt(each->first)) + "'");
        each = remove(each);
        core_.lease->write(SessionLease::Content::state);
        recount();
    }
}

void SubscriptionSet::forget_passed_starts() {
    if (!reader_ || reader_->is_behind() || !std::exchange(may_have_starts_, false)) return;
    for (auto& [text, subscription] : subscriptions_) {
        if (is_shared(text)) continue;
        std::erase_if(subscription.since, [&](const TopicOffsets& each) { return reader()->has_passed(each); });
        subscription.since.shrink_to_fit();
        may_have_starts_ = may_have_starts_ || !subscription.since.empty();
    }
    recount();
}

// --- Matching ---

std::optional<DeliveryTerms> SubscriptionSet::terms_for(const MqttMessage& message, const RecordPlace& place) const {
    std::optional<DeliveryTerms> terms;
    const auto add_terms = [&](const StoredSubscription& subscription) {
        if (subscription.no_local && message.no_local_id == core_.client_id()) return;
        if (place.feed != nullptr && place.is_before(subscription.since)) return;
        if (!terms) terms.emplace();
        terms->qos = std::max(terms->qos, std::min(subscription.qos, message.qos));
        terms->retain = terms->retain || place.feed == nullptr || (subscription.retain_as_published && message.retain);
        if (subscription.identifier != 0) terms->identifiers.push_back(subscription.identifier);
    };
    const StoredSubscription* exact = is_shared(message.topic) ? nullptr : find(message.topic);
    if (exact != nullptr) add_terms(*exact);
    for (const Subscriptions::value_type* each : wildcards_) {
        if (matches(each->first, message.topic)) add_terms(each->second);
    }
    return terms;
}

const StoredSubscription* SubscriptionSet::find(std::string_view text) const {
    const auto found = subscriptions_.find(text);
    return found == subscriptions_.end() ? nullptr : &found->second;
}

SubscriptionSet::Subscriptions::value_type* SubscriptionSet::next_retained_scan() {
    for (auto each = subscriptions_.begin(); may_have_scans_ && each != subscriptions_.end(); ++each) {
        if (each->second.retained_from) return &*each;
    }
    may_have_scans_ = false;
    return nullptr;
}

}  // namespace sedge::gateway::mqtt
