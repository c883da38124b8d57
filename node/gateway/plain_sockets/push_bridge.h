// Distributes the records of a topic among the peers of a PUSH socket, or sends them to the subscriber of a PUB
// socket, as a member of a consumer group.
//
// Invariant: a record is acknowledged, and so can be committed, only after a peer's machine has received it. Until
// then the bridge keeps the record, and gives it to another peer if the connection ends or the peer stalls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "node/gateway/plain_sockets/bridge.h"
#include "node/gateway/plain_sockets/idle_grace.h"
#include "node/gateway/plain_sockets/subscriptions.h"

namespace sedge::gateway {

// How long a peer may receive nothing before the other peers get its undelivered records too. The stalled peer still
// gets them if it resumes, so peers that are all merely slow must not take over from each other early.
struct StallTimeouts {
    std::uint64_t with_idle_peer_ms = 30'000;   // another peer has received all its records
    std::uint64_t with_busy_peer_ms = 300'000;  // another peer is receiving; Kafka's max.poll.interval.ms
};

class PushBridge final : public Bridge {
  public:
    // For the undelivered messages of all peers. One peer's window may take as much as all windows leave free.
    static constexpr std::size_t kMaxUndeliveredBytes = 8U << 20;

    PushBridge(RequestChannel& channel, PeerSocket& socket, GroupMembership::Options group, StartAt start,
               StallTimeouts timeouts = {}, MemoryShare* memory = nullptr);
    // For a PUB socket. Its oldest subscriber gets every record, and applies its subscriptions
    // itself: they arrive one by one, so the node would skip the records of the later ones.
    void serve_one_subscriber() { subscriptions_.emplace(); }

    std::uint64_t poll(std::uint64_t now_ms, std::uint64_t wall_ms) override;
    void stop() override { group_.stop(); }
    bool has_stopped() const override { return group_.has_stopped(); }
    BridgeStatus status() const override;

  private:
    struct Parcel {
        RecordTicket ticket;
        OutgoingMessage message;
    };
    struct Window {
        std::deque<Parcel> undelivered;
        std::size_t bytes = 0;
        std::uint64_t delivered_frames = 0;
        std::uint64_t waiting_since_ms = 0;  // the last delivery, or the first send after the window was empty
        bool is_ending = false;
        bool is_reassigned = false;  // the other peers get these records too; lasts until the window is empty
    };

    void on_delivery(const Delivery& delivery, std::uint64_t now_ms);
    std::uint64_t reassign_stalled(std::uint64_t now_ms);
    std::uint64_t reassignment_due_ms(const Window& stalled) const;
    const std::vector<PeerId>& receivers() const {
        return subscriptions_ ? subscriptions_->subscribers() : socket_.peers();
    }
    bool send_available(std::uint64_t now_ms);
    std::optional<PeerId> choose_peer(std::size_t limit_bytes);
    std::optional<Parcel> take_parcel(std::uint64_t now_ms);

    PeerSocket& socket_;
    const StallTimeouts timeouts_;
    GroupSession group_;
    MemoryAccount memory_;  // of the windows
    std::map<PeerId, Window> windows_;
    std::size_t undelivered_bytes_ = 0;  // of all windows
    std::deque<Parcel> returned_;        // from peers that have left or stalled; these are sent first
    PeerId last_peer_ = 0;
    IdleGrace grace_;
    std::optional<Subscriptions> subscriptions_;
    std::optional<std::uint64_t> crowded_since_ms_;  // with several subscribers
    std::uint64_t delivered_records_ = 0;
    Incidents stalled_peers_;
};

}  // namespace sedge::gateway
