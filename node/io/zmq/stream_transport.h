// The sockets of the replication stream. They carry out the core's stream effects and report events to it; they decide
// nothing. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/core/broker.h"
#include "node/io/zmq/stream_port.h"
#include "node/io/zmq/stream_subscriptions.h"

namespace sedge::node {

class StreamTransport {
  public:
    static constexpr std::uint64_t kBindRetryMs = 1'000;

    // Never fails: a node works without its stream port. maintain() binds the port, and keeps trying. `peers` outlives
    // the transport.
    StreamTransport(PeerTransport& peers, HostPort listen, std::size_t max_connections);

    // With the bound port if 0 was asked for.
    const HostPort& address() const { return port_ ? port_->address() : listen_; }

    void carry_out(StreamEffect&& effect, std::uint64_t now_ms);
    // Call it when one of the event descriptors is readable, and at least once a second.
    void maintain(Now now, Broker& broker);
    void add_event_fds(std::vector<pollfd>& fds) const;
    // True if the event loop must not sleep yet: the core may have effects from maintain(), or input may be waiting.
    bool needs_turn() { return std::exchange(has_told_core_, false) || subscriptions_.may_have_input(); }
    // Adds the stream's traffic to that of the peer port. A publication counts once.
    void count(PeerTransport::Statistics& statistics) const;
    PortStatistics port_statistics() const { return port_ ? port_->statistics() : PortStatistics{}; }
    // For receiving.
    StreamSubscriptions& subscriptions() { return subscriptions_; }

  private:
    void bind();

    PeerTransport& peers_;
    const HostPort listen_;
    const std::size_t max_connections_;
    std::unique_ptr<StreamPort> port_;     // nullptr: not bound
    std::string bind_error_;               // empty if bound
    std::optional<std::string> reported_;  // the `bind_error_` that the core knows
    std::uint64_t next_bind_ms_ = 0;
    bool has_told_core_ = false;
    std::uint64_t messages_sent_ = 0, bytes_sent_ = 0;
    StreamSubscriptions subscriptions_;
};

}  // namespace sedge::node
