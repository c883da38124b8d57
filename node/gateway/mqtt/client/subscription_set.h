// One session's subscriptions: SUBSCRIBE and UNSUBSCRIBE, their place in the feeds and shares, and matching. Pure.
//
// A subscription starts at the ends that its topics have after SUBSCRIBE has arrived. It thus gets no message that was
// acknowledged before, and every message that is published after SUBACK. If the mesh cannot tell the ends, a session
// that ends with its connection is granted QoS 0, and gets the relayed messages until it can.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/gateway/mqtt/client/send_window.h"
#include "node/gateway/mqtt/client/subscription_start.h"
#include "node/gateway/mqtt/retained/early_scans.h"
#include "node/gateway/mqtt/retained/outage_scans.h"

namespace sedge::gateway::mqtt {

class SubscriptionSet {
  public:
    using Subscriptions = decltype(DeliveryState::subscriptions);
    // Of a subscription whose retained messages are still to be sent.
    struct Scan {
        Subscriptions::value_type* subscription = nullptr;
        std::shared_ptr<RetainedCut> cut{};  // nullptr until it is found
        bool is_new = false, follows_outage = false, is_renewed = false;
    };

    // It holds what is stored, and reads nothing until resume().
    SubscriptionSet(SessionCore& core, FeedTarget& target, ShareMember& member, Subscriptions stored,
                    std::vector<TopicOffsets> cursors);
    ~SubscriptionSet();
    SubscriptionSet(const SubscriptionSet&) = delete;
    SubscriptionSet& operator=(const SubscriptionSet&) = delete;

    // Starts reading at the stored cursors. Call it until it returns true; the task is woken for that.
    bool resume();
    // Stops reading, and keeps the cursors.
    void suspend();
    // nullptr unless it is resumed.
    FeedReader* reader() { return reader_ ? &*reader_ : nullptr; }

    Handling on_subscribe(const Subscribe& subscribe);
    void on_unsubscribe(const Unsubscribe& unsubscribe);
    // No message may be delivered meanwhile.
    bool is_subscribing() const { return start_ != nullptr; }
    // Forgets the starts of subscriptions that the cursors have passed.
    void forget_passed_starts();

    // Nothing if no subscription, other than a shared one, wants the message. A relayed message has no place.
    std::optional<DeliveryTerms> terms_for(const MqttMessage& message, const RecordPlace& place) const;
    const StoredSubscription* find(std::string_view text) const;
    // The oldest; nullptr if there is none, or the retained messages cannot be loaded.
    Scan* next_scan();
    // Where the reader must stand when the scan's messages are sent; nullptr, and the task is woken, until that is
    // known.
    const std::vector<TopicOffsets>* place_of(const Scan& scan);
    // Whether terms_for() cannot tell yet.
    bool must_wait_at(const MqttMessage& message, const RecordPlace& place) const {
        return early_scans_ && message.retain && early_scans_->must_wait_at(place);
    }
    // A relayed or a retained message has no place.
    void on_sent(const MqttMessage& message, const RecordPlace& place = {});
    // Whether the scan must not send this retained message.
    bool leaves_out(const Scan& scan, const MqttMessage& message);
    bool has_scans() const { return !scans_.empty(); }
    // Notes how far next_scan() has come. Nothing ends it.
    void advance_scan(std::optional<std::string> from);
    // Lets it go on from this MQTT topic at a later cut.
    void renew_scan(std::string from);
    // See EarlyScans::poll().
    std::vector<std::string> take_deferred();
    bool has_no_local() const { return no_locals_ > 0; }
    std::size_t size_bytes() const { return bytes_; }

    // Of a session that ends with its connection, only the shared subscriptions are stored.
    void store_into(DeliveryState& state);
    // What has changed since then. False if only a whole state can tell it.
    bool store_changes_into(SessionDelta& delta);

  private:
    std::vector<TopicFeed*> feeds_of(std::string_view filter) const;
    Reason check(std::string_view text) const;
    bool may_be_provisional(const Subscribe& subscribe) const;
    SubscriptionStart::Outcome find_start(const Subscribe& subscribe);
    Reason add(const SubscribeEntry& entry, std::uint32_t identifier, const SubscriptionStart* start);
    Subscriptions::iterator insert(std::string_view text, const EndsQuery* ends);
    void link(const std::string& text);
    Subscriptions::iterator remove(Subscriptions::iterator subscription);
    void count(const Subscriptions::value_type& subscription, bool is_added);
    void add_scan(Scan scan);
    void scan_after_outage();
    std::shared_ptr<RetainedCut> find_cut(const std::vector<std::string_view>& filters);
    void remove_scan(const Subscriptions::value_type& subscription);
    bool is_before_cut(const std::string& text, const RecordPlace& place) const;

    using ScanIndex = std::map<std::string_view, std::list<Scan>::iterator>;

    SessionCore& core_;
    FeedTarget& target_;
    ShareMember& member_;
    Subscriptions subscriptions_;
    std::vector<const Subscriptions::value_type*> wildcards_;  // not shared
    std::vector<TopicOffsets> cursors_;                        // until the reader has taken them over
    std::optional<FeedReader> reader_;
    std::unique_ptr<SubscriptionStart> start_, resumed_start_;
    std::list<Scan> scans_;  // in the order of their cuts
    ScanIndex scan_index_;
    std::unique_ptr<EarlyScans> early_scans_;
    std::unique_ptr<OutageScans> outage_scans_;
    // The retained records that were sent from behind a scan's cut, because all cursors had to reach a seam.
    std::unique_ptr<std::map<std::string, RecordPlace, std::less<>>> overtaking_;
    std::set<std::string, std::less<>> changed_;  // filters, since the last store_into()
    std::size_t bytes_ = 0;
    std::uint32_t no_locals_ = 0;
    bool may_have_starts_ = true;
};

}  // namespace sedge::gateway::mqtt
