// The follower's end of the replication stream: one subscription for each leader that has offered a session.
//
// The subscriber passes on a session's publications only in order and without a gap. It acknowledges them over the peer
// port, so the leader can tell a blocked stream from an idle one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "node/core/replication/stream/stream_messages.h"
#include "node/core/replication/stream/stream_peers.h"

namespace sedge::node {

class StreamSubscriber {
  public:
    // An acknowledgement waits this long, or for this many bytes, so that many publications share it. It only feeds the
    // leader's timeout: commits depend on Progress messages, which do not wait.
    static constexpr std::uint64_t kAckDelayMs = 100, kLongestAckDelayMs = 450;
    static constexpr std::uint64_t kAckBytes = 4U << 20;

    // `own_nonce` identifies this incarnation. `peers` outlives the subscriber.
    StreamSubscriber(std::uint64_t own_nonce, StreamPeers& peers, std::uint64_t ack_delay_ms = kAckDelayMs)
        : own_nonce_(own_nonce), ack_delay_ms_(ack_delay_ms), peers_(peers) {}

    void on_offer(NodeId leader, std::uint64_t leader_nonce, const StreamOffer& offer);
    // True if the publication is the next one of this node's session, and its chunks are to be applied.
    bool on_publication(std::uint64_t now_ms, NodeId leader, std::uint64_t leader_nonce, const Publication& publication,
                        std::size_t body_bytes);
    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const;

  private:
    struct Subscription {
        std::uint64_t leader_nonce = 0;
        StreamOffer offer;  // the newest one; its ticket is 0 once the session has ended
        std::uint64_t received = 0, acknowledged = 0;
        std::uint64_t ack_due_ms = UINT64_MAX;
    };

    void acknowledge(NodeId leader, Subscription& subscription, bool has_gap);

    const std::uint64_t own_nonce_, ack_delay_ms_;
    StreamPeers& peers_;
    std::map<NodeId, Subscription> subscriptions_;
    std::uint64_t next_members_check_ms_ = 0;
};

}  // namespace sedge::node
