// Publishes a link's pieces over one connection, in order and with QoS 1. Pure.
//
// A piece is complete when all its messages, and all before them, have their PUBACK. Packet ids live for one
// connection. A broker that hangs up may do so for one message: those in flight then go one by one, and a message at
// which it hangs up again and again is refused.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "node/gateway/far_systems/base/piece_queue.h"
#include "node/gateway/far_systems/mqtt/far_messages.h"
#include "node/gateway/far_systems/mqtt/retained_quota.h"

namespace sedge::gateway::link {

struct MqttPushMemory : PushMemory {
    using PushMemory::PushMemory;

    // By source, the last message that has its PUBACK, like all before it. A piece that comes again skips these, so a
    // line that never lasts for a whole piece still moves.
    std::map<std::uint64_t, RecordPlace> acknowledged;
    std::map<RecordPlace, std::uint32_t> hang_ups;  // by the oldest message in flight, until that gets a PUBACK
    std::set<RecordPlace> blamed;                   // for hang-ups, since the broker last accepted a message
    std::size_t largest_accepted_bytes = 0;
    RetainedQuota retained;
};

class MqttPush {
  public:
    MqttPush(const FarContext& context, FarWorld& world, MqttPushMemory& memory, MqttConnection& connection,
             Answers& answers);

    void on_history(std::uint64_t correlation_id, const OriginHistoryRequest& request) {
        histories_.emplace_back(correlation_id, request.sources);
    }
    void on_produce(std::uint64_t correlation_id, const ProduceRequest& request, Buffer batch);
    void on_puback(const mqtt::Puback& puback);
    void poll(Moment& moment);
    // Once, when the broker has hung up.
    void on_hang_up(const std::string& cause);
    bool is_testing() const { return is_testing_; }

  private:
    struct Message {
        PieceQueue::Piece piece;
        Offset offset;
        std::string topic;  // for an error
        std::size_t bytes = 0;
        bool is_alone = false, is_acknowledged = false, is_accepted = false;
    };

    void answer_histories();
    // False at the end of the pieces.
    bool find_next_record();
    void publish(Moment& moment);
    bool may_publish(Moment& moment, bool is_alone) const;
    // True if the piece has a later retained message for the topic of the record at hand.
    bool is_replaced_later(Offset offset) const;
    void complete_pieces();
    Status blame(const Message& message, const std::string& cause);
    void watch_acknowledgements(Moment& moment);

    const FarContext& context_;
    FarWorld& world_;
    MqttPushMemory& memory_;
    MqttConnection& connection_;
    Answers& answers_;
    const RemoteProfile profile_;
    FarMessages messages_;
    PieceQueue queue_;
    std::vector<std::pair<std::uint64_t, std::vector<std::uint64_t>>> histories_;  // the requests, with their sources

    std::deque<PieceQueue::Piece> unsent_, sent_;
    Buffer unpacked_;
    std::optional<RecordCursor> reader_;  // of the first of `unsent_`
    RecordView record_;
    bool has_record_ = false, is_lettering_ = false, is_testing_ = false;

    std::deque<Message> in_flight_;   // with consecutive packet ids
    std::uint64_t first_number_ = 0;  // of the first of them
    std::uint64_t now_ms_ = 0, progress_ms_ = 0, paid_until_us_ = 0;
};

}  // namespace sedge::gateway::link
