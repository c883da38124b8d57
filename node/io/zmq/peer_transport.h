// The sockets between nodes: one ROUTER that receives, and for each peer that this node has something to say to a DEALER for each
// PeerLane. Event loop only.
//
// Nothing is promised of a message: it may be lost, late or doubled. The core asks again for whatever it needs.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/api/effects.h"
#include "node/io/config/config_values.h"
#include "node/io/zmq/dialing_socket.h"
#include "node/io/zmq/listening_socket.h"
#include "node/io/zmq/message_packing.h"
#include "node/io/zmq/peer_names.h"
#include "node/io/zmq/zmq_message.h"
#include "schema/limits.h"
#include "schema/status.h"

namespace sedge::node {

// Each kind of traffic to a peer has a connection of its own, so that votes never wait behind records, nor probes behind votes.
enum class PeerLane : std::uint8_t { control, bulk, probe };
constexpr std::size_t kPeerLanes = 3;
constexpr std::size_t kMaxIncomingPeers = kPeerLanes * limits::kMaxNodes;  // connections from other nodes; more have to wait

struct PeerTransportOptions {
    HostPort listen;
    std::size_t max_links = kMaxIncomingPeers;        // the one idle for the longest goes first
    std::size_t max_waiting_bytes = 32u << 20;        // for one link that is connected; above it messages are dropped
    std::size_t max_unconnected_bytes = 256u << 10;   // for one that is not
    std::uint64_t idle_ms = 120'000;                  // a link that nothing was sent over for so long is closed
    std::uint64_t renew_ms = 10'000;                  // one that did not connect for so long is made anew, without what waited for it
    std::size_t max_incoming = kMaxIncomingPeers;
    int handshake_timeout_ms = 5'000;
    int linger_ms = 500;                              // at the end, so that a farewell gets out
    SocketSecurity security;
};

class PeerTransport {
  public:
    // invalid_config with one clear line when it cannot listen there.
    static Result<std::unique_ptr<PeerTransport>> open(NetworkThread& network, const PeerTransportOptions& options);
    PeerTransport(NetworkThread& network, const PeerTransportOptions& options, Listener listener);  // for open(); may throw
    ~PeerTransport();
    PeerTransport(const PeerTransport&) = delete;
    PeerTransport& operator=(const PeerTransport&) = delete;

    const HostPort& address() const { return address_; }

    // The next message; false if there is none now.
    bool receive(ZmqInbound& message);
    // Waits 20 ms at most, when it first meets a host's name; else never. At a limit, or while the name's address is not known, the message is
    // dropped and counted.
    void send(SendPeer&& message, std::uint64_t now_ms);

    // Calls lost(node) once for each peer whose connection broke since the last call. Closes links that idle, and those that do not connect, with
    // what waits for them. Holds new connections off at the limit.
    void watch_links(std::uint64_t now_ms, const std::function<void(NodeId, PeerLane)>& lost);

    // The peers that refuse this node's keys, or its lack of them.
    struct RefusingPeer {
        NodeId node;  // 0 while this node is joining
        std::string address;
        DialRefusal refusal = DialRefusal::none;
        std::uint64_t seen_ms = 0;
    };
    std::vector<RefusingPeer> refusing_peers() const;

    // The bytes that wait for each peer's connection for records, where they are enough to matter.
    std::map<NodeId, std::size_t> bulk_backlogs() const;

    int fd() const { return incoming_.fd(); }
    bool has_input() { return incoming_.has_input(); }
    // What to poll beside fd(): readable when a connection came or went. Changes with every new link.
    // After watch_links(), ask has_input() before sleeping.
    const std::vector<int>& monitor_fds() const { return monitor_fds_; }

    struct Statistics {
        std::uint64_t messages_received = 0, bytes_received = 0, messages_sent = 0, bytes_sent = 0;
        std::uint64_t dropped = 0;  // at a limit, or since the peer's address makes no sense or is not known yet
        std::uint64_t dropped_at_full_queue = 0;  // of those: to a connected peer
        std::uint64_t connections_lost = 0;
        std::size_t links = 0, connected = 0;
        PortStatistics incoming = {};
    };
    Statistics statistics() const;

    Packing packing() const { return options_.security.keys ? Packing::headers : Packing::all_frames; }

    // For further sockets between nodes.
    NetworkThread& network() { return network_; }
    zmq::context_t& context() { return context_; }
    GatedSocketOptions socket_options() const;
    // Admits only holders of the mesh's secret.
    Admission admission() { return {.zap = &zap_}; }

  private:
    struct Link {
        NodeId node;
        std::string endpoint;         // with a number, not a name
        std::unique_ptr<DialingSocket> dealer;
        std::uint64_t unconnected_since_ms = 0;
        std::uint64_t used_ms = 0;
        std::shared_ptr<std::atomic<std::size_t>> waiting;  // bytes that zmq has not handed to the kernel
        // With a fallback, the DEALER loses its queue at each attempt to connect, so messages wait here instead.
        std::deque<SendPeer> held;
        std::size_t held_bytes = 0;
        MessagePacker packer;
    };
    using Links = std::map<std::pair<std::string, PeerLane>, Link>;  // by address and lane

    Links::iterator add_link(const Links::key_type& key, std::string endpoint, std::uint64_t now_ms);
    Link* link_to(const SendPeer& message, std::uint64_t now_ms);
    Links::iterator drop(Links::iterator link);
    bool is_reached(const std::string& address) const;
    bool is_stale(const Link& link, std::uint64_t now_ms) const { return !link.dealer->is_connected() && now_ms >= link.unconnected_since_ms + options_.renew_ms; }
    void send_now(Link& link, SendPeer&& message);
    void note_refusals(std::uint64_t now_ms);
    void list_monitors();
    void close_idlest();

    NetworkThread& network_;
    const PeerTransportOptions options_;
    const HostPort address_;
    zmq::context_t context_;
    ZapHandler zap_{context_};
    ListeningSocket incoming_;
    PeerNames names_;
    Links links_;
    std::map<std::string, RefusingPeer> refusing_;  // by address
    std::vector<int> monitor_fds_;
    Statistics counts_;
};

}  // namespace sedge::node
