// One session's subscriptions: SUBSCRIBE and UNSUBSCRIBE, their place in the feeds and shares, and matching. Pure.
//
// A subscription starts at the ends that its topics have after SUBSCRIBE has arrived. It thus gets no message that was
// acknowledged before, and every message that is published after SUBACK.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/client/send_window.h"

namespace sedge::gateway::mqtt {

class SubscriptionSet {
  public:
    using Subscriptions = decltype(DeliveryState::subscriptions);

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
    bool is_subscribing() const { return positioning_ != nullptr; }
    // Ends the shared subscriptions that the user may no longer have. Requires known rights.
    void drop_forbidden_shares();
    // Forgets the starts of subscriptions that the cursors have passed.
    void forget_passed_starts();

    // Nothing if no subscription, other than a shared one, wants the message.
    std::optional<DeliveryTerms> terms_for(const MqttMessage& message, const RecordPlace& place) const;
    const StoredSubscription* find(std::string_view text) const;
    // One whose retained messages are still to be sent; nullptr if there is none.
    Subscriptions::value_type* next_retained_scan();
    bool has_retained_scans() const { return may_have_scans_; }
    bool has_no_local() const { return has_no_local_; }
    bool has_shares() const;
    std::size_t size_bytes() const { return bytes_; }

    // Of a session that ends with its connection, only the shared subscriptions are stored.
    void store_into(DeliveryState& state);

  private:
    struct Positioning {
        std::optional<EndsQuery> ends{};
        std::optional<LogTail::SyncTicket> retained_sync{};
        std::uint64_t deadline_ms = 0;
    };

    std::vector<TopicFeed*> feeds_of(std::string_view filter) const;
    Reason check(std::string_view text) const;
    std::optional<bool> position(const Subscribe& subscribe);
    Reason add(const SubscribeEntry& entry, std::uint32_t identifier, const EndsQuery& ends);
    void link(const std::string& text);
    Subscriptions::iterator remove(Subscriptions::iterator subscription);
    void recount();

    SessionCore& core_;
    FeedTarget& target_;
    ShareMember& member_;
    Subscriptions subscriptions_;
    std::vector<const Subscriptions::value_type*> wildcards_;  // not shared; recount() rebuilds it
    std::vector<TopicOffsets> cursors_;                        // while there is no reader
    std::optional<FeedReader> reader_;
    std::unique_ptr<Positioning> positioning_;
    std::size_t bytes_ = 0;
    bool has_no_local_ = false;
    bool may_have_scans_ = true;
    bool may_have_starts_ = true;
};

}  // namespace sedge::gateway::mqtt
