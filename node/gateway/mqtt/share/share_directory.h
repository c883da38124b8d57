// Connects the slots of shared subscriptions with the members that are connected to this node. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/feed/feed_reader.h"

namespace sedge::gateway::mqtt {

// What a member owes the share's reader for a delivery.
struct ShareReceipt {
    TaskNumber slot = 0;  // 0: the delivery is not shared
    RecordPlace place{};
    std::string_view relayed_to{};  // without a place: the topic of a relayed message
};

class ShareMember {
  public:
    enum class Outcome : std::uint8_t { refused, unreadable, done, unacknowledged };

    // `share` is the whole filter, with "$share/NAME/". After `unacknowledged` the member settles the receipt. After
    // `refused` it wakes the waiting tasks when it has capacity again. `unreadable`: its user may not read the record,
    // and no permission for the present rules would change that.
    virtual Outcome offer_shared(std::string_view share, const MqttMessage& message, const ShareReceipt& receipt) = 0;

  protected:
    ~ShareMember() = default;
};

class ShareSource {
  public:
    // If the message was not acknowledged, another member must get it.
    virtual void on_settled(const RecordPlace& place, bool is_acknowledged) = 0;

  protected:
    ~ShareSource() = default;
};

class ShareDirectory {
  public:
    void join(std::string_view share, ShareMember& member);
    void leave(std::string_view share, ShareMember& member);
    std::size_t size() const { return shares_.size(); }
    bool contains(std::string_view share) const { return shares_.contains(share); }
    // Offers the message to the members in turn. It is `unreadable` only if it is so for all.
    ShareMember::Outcome offer(std::string_view share, const MqttMessage& message, const ShareReceipt& receipt);

    void add_slot(TaskNumber slot, ShareSource& source) { slots_.emplace(slot, &source); }
    void remove_slot(TaskNumber slot) { slots_.erase(slot); }
    // Does nothing if the slot has gone to another node, which delivers the message again.
    void settle(const ShareReceipt& receipt, bool is_acknowledged);

  private:
    struct Members {
        std::vector<ShareMember*> list;
        std::size_t next = 0;
    };

    std::map<std::string, Members, std::less<>> shares_;
    std::map<TaskNumber, ShareSource*> slots_;
};

}  // namespace sedge::gateway::mqtt
