// The last message of each key of a topic, for subscribers that come late. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "node/gateway/session/consumer_session.h"
#include "node/gateway/zmq_plain/outgoing_message.h"
#include "schema/keys/key_order.h"

namespace sedge::gateway {

class LastValues {
  public:
    static constexpr std::size_t kMaxBytes = 32U << 20;

    struct Found {
        std::string_view key;
        const OutgoingMessage* message = nullptr;
    };

    explicit LastValues(RequestChannel& channel);

    void on_topic(const TopicLayout& layout);
    // The topic has been read to its end once.
    void on_live() { is_live_ = true; }
    bool is_live() const { return is_live_; }
    // A deletion gets the shape of the message that it deletes, so that the same subscriptions match.
    OutgoingMessage message_for(const RecordView& record) const;
    // Whether a growth that the layout does not show yet could change the result of add().
    bool depends_on_layout(const ConsumedRecord& consumed, const std::optional<RecordOrigin>& origin) const;
    // Takes each partition's records in their order. False if a record in another partition has replaced this one.
    bool add(std::uint64_t now_ms, const ConsumedRecord& consumed, const std::optional<RecordOrigin>& origin,
             const OutgoingMessage& message);
    // Of the messages that begin with `prefix`, the one with the lowest key above `after`.
    std::optional<Found> find(std::string_view prefix, const std::optional<std::string>& after) const;
    // Since a key was left out at the limit.
    const std::optional<Stall>& stall() const { return stall_; }

  private:
    struct Value {
        KeySighting sighting;
        std::optional<OutgoingMessage> message;  // none: a tombstone hides the key's former partitions
        std::size_t delimiter_bytes = 0;
    };
    using Values = std::map<std::string, Value, std::less<>>;

    static std::size_t bytes_of(std::string_view key, const Value& value);
    bool replaces(ByteView key, const KeySighting& one, const KeySighting& other) const;

    RequestChannel::Call hello_;
    std::uint64_t own_mesh_ = 0;
    TopicLayout layout_;
    Values values_;
    std::size_t bytes_ = 0;
    std::optional<Stall> stall_;
    bool is_live_ = false;
};

}  // namespace sedge::gateway
