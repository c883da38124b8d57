// Publishes the new records of a topic on a PUB socket, and if the entry says so, the last values before them.
//
// Each subscriber has its own queue. The messages for which that has no capacity wait in the log, as its backlog; with
// last values it gets those again instead. The fastest subscriber sets the pace during a burst, but only briefly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/gateway/plain_sockets/bridge.h"
#include "node/gateway/plain_sockets/subscriber_backlog.h"
#include "node/gateway/plain_sockets/subscriptions.h"
#include "node/gateway/session/read/consumer_session.h"
#include "schema/last_values.h"

namespace sedge::gateway {

class PubBridge final : public Bridge {
  public:
    // For all subscribers together. A queue may take as much as all queues leave free, or kMinQueueBytes.
    static constexpr std::size_t kMaxQueuedBytes = 16U << 20, kMinQueueBytes = 32U << 10;
    // How long the bridge waits for subscribers that never empty their queue.
    static constexpr std::uint64_t kMaxPacingMs = 2'000;

    PubBridge(RequestChannel& channel, PeerSocket& socket, const ZmqEntry& entry);

    std::uint64_t poll(std::uint64_t now_ms, std::uint64_t wall_ms) override;
    void stop() override {}
    bool has_stopped() const override { return true; }
    BridgeStatus status() const override;

  private:
    struct Queue {
        PeerId peer;
        std::size_t bytes;
    };
    // A large message is in memory once. Its mark has one use for each queue that has it.
    struct SharedMessage {
        std::weak_ptr<const void> mark;
        std::size_t bytes = 0;
    };
    // It waits for a new lookup of the topic.
    struct HeldRecord {
        RecordTicket ticket;
        KeyRecord stored;
        bool is_repeated = false;
    };

    void start_over();
    void go_live();
    std::uint64_t publish_available(std::uint64_t now_ms);
    // Returns the bytes of the record's message.
    std::size_t take(std::uint64_t now_ms, const ConsumedRecord& consumed, const std::optional<RecordOrigin>& origin);
    void measure_queues();
    std::uint64_t account_queues(std::uint64_t now_ms);
    bool has_capacity(const Queue& queue) const;
    bool should_wait(std::uint64_t now_ms);
    // `ticket` is null for a message that the log does not have.
    void publish(const OutgoingMessage& message, const RecordView& record, const RecordTicket* ticket = nullptr);
    bool defer(const Queue& queue, const RecordTicket& ticket, const OutgoingMessage& message);
    void on_topic(const TopicLayout& layout);
    void drop_backlogs();
    std::uint64_t send_backlogs(std::uint64_t now_ms);
    std::uint64_t send_last_values(std::uint64_t now_ms);

    RequestChannel& channel_;
    PeerSocket& socket_;
    const ZmqEntry entry_;
    std::optional<LastValues> last_values_;
    Subscriptions subscriptions_;  // only with those
    ConsumerSession consumer_;
    std::optional<HeldRecord> held_;
    std::vector<Queue> queues_;
    std::vector<SharedMessage> shared_;
    std::map<PeerId, SubscriberBacklog> backlogs_;
    TopicId topic_;
    std::size_t queued_bytes_ = 0, limit_bytes_ = kMaxQueuedBytes;
    MemoryAccount memory_{entry_.output_memory};  // of the queues
    std::optional<std::uint64_t> pacing_since_ms_;
    std::uint64_t followed_rewinds_ = 0;
    std::uint64_t published_records_ = 0;
    std::uint64_t overflowed_messages_ = 0;
};

}  // namespace sedge::gateway
