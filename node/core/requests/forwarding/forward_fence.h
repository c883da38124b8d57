// Gives forwarded requests a deadline in their target's own clock, and rejects those that arrive here after theirs.
//
// A deadline names the target's incarnation and a time on its monotonic clock (peer_clock.h). Until that clock is
// known, the requests for the target wait here, in their order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "node/core/cluster/cluster.h"
#include "node/core/peer/peer_sender.h"
#include "node/core/requests/forwarding/peer_clock.h"

namespace sedge::node {

class ForwardFence {
  public:
    // How soon the target must begin a request.
    enum class Deadline : std::uint8_t {
        none,     // the request changes nothing, or its client is never told to retry
        soon,     // within the target's window, so that a failover waits only briefly for the deadline to pass
        patient,  // for as long as the client waits
    };
    struct Outgoing {
        std::uint64_t ticket = 0;
        std::vector<SharedBytes> frames;
        Deadline deadline = Deadline::none;
        RequestStamp stamp{};
    };

    // The window is at least this long. It grows with the round trip, with the bytes that are on their way, and for a
    // while after a request has missed it, so that a slow link or a busy target still makes progress.
    static constexpr std::uint64_t kWindowMs = 1'000;

    ForwardFence(PeerSender& peers, const Cluster& cluster) : peers_(peers), cluster_(cluster) {}

    // How long a client waits for the response to a forwarded request.
    std::uint64_t patience_ms() const;

    // --- The forwarding node ---
    // False while too much waits for a reading of the target's clock.
    bool has_capacity(NodeId to) const;
    void send(Now now, NodeId to, Outgoing request);
    // For a request without a deadline, which keeps its place behind those that wait.
    void send_unfenced(NodeId to, Outgoing request);
    // From this time on the target cannot begin the request; 0 unless it was sent with Deadline::soon.
    std::uint64_t void_from_ms(std::uint64_t ticket) const;
    // The request has ended. If it still waits here, it is never sent.
    void forget(NodeId to, std::uint64_t ticket);
    void on_reading(Now now, const PeerEnvelope& envelope, const ClockReading& reading);
    void on_node_down(NodeId node);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;

    // --- The target ---
    // False if the deadline has passed; the forwarding node is then told.
    bool admit(Now now, NodeId from, const ForwardHeader& header);
    void send_reading(Now now, NodeId to, std::uint64_t late_ticket = 0);

  private:
    struct Target {
        PeerClock clock;
        std::uint64_t gossiped_nonce = 0;  // when the clock was read; another one means a restart
        std::uint64_t next_request_ms = 0;
        std::vector<Outgoing> waiting;
        std::size_t waiting_bytes = 0;
        std::size_t sent_bytes = 0;  // of its entries in sent_
        std::uint64_t widened_window_ms = 0;
        std::uint64_t widened_until_ms = 0;
    };
    struct Sent {
        std::uint64_t window_ms = 0;  // both are 0 unless the deadline is Deadline::soon
        std::uint64_t void_from_ms = 0;
        std::size_t bytes = 0;
    };

    std::uint64_t gossiped_nonce(NodeId node) const;
    void request_reading(Now now, NodeId to, Target& target);
    std::uint64_t window_ms(Now now, NodeId to, const Target& target) const;
    void transmit(Now now, NodeId to, Target& target, Outgoing request);
    void transmit_unfenced(NodeId to, Outgoing request);
    static void keep_waiting(Target& target, Outgoing request);

    PeerSender& peers_;
    const Cluster& cluster_;
    std::map<NodeId, Target> targets_;
    std::map<std::uint64_t, Sent> sent_;  // by ticket
};

}  // namespace sedge::node
