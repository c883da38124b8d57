// A ROUTER or XPUB that serves untrusted peers through a gate. Event loop only.
//
// The gate owns the listening sockets. For each connection that it accepts, the zmq socket *connects* to the gate.
// A ROUTER can name the connections that it makes (ZMQ_CONNECT_ROUTING_ID), and then ignores the routing id that the
// peer claims, even inside a CURVE handshake. No peer can therefore take over another's responses, or claim the id
// that libzmq would assign next, which makes libzmq abort.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/io/zmq/gated_socket.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {

class ListeningSocket : public GatedSocket {
  public:
    // Throws like GatedSocket's constructor.
    ListeningSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                    const GatedSocketOptions& options);
    ~ListeningSocket();

    // All listeners share the socket's limits.
    void listen(Listener listener);

    // Attaches new connections and removes closed ones; no handshake starts without it. Call it when one of
    // event_fds() is readable, and at least once a second. Afterwards fd() may not report input that is waiting.
    void maintain();

    // For a ROUTER: takes the next message, without its routing id. Calls maintain() when connections are waiting.
    Received receive(ZmqInbound& message);
    // The routing id of the last message received.
    std::string_view sender() const { return sender_.to_string_view(); }

    // For a ROUTER under CURVE. libzmq frees a frame once it has encrypted it, and holds the ciphertext instead. This
    // keeps `receipt` until the message just sent, with `large_frames` frames of FrameScanner::kLargeFrameBytes or
    // more, has left libzmq. Must be called for each message with such frames.
    void hold_until_sent(std::string_view routing_id, std::size_t large_frames, std::shared_ptr<void> receipt);

    // For an XPUB: the connection that sent a subscription; nullopt if it has closed.
    std::optional<ConnectionNumber> connection_of(const zmq::message_t& message);
    // `reason` is for the log and must be a literal.
    void disconnect(ConnectionNumber connection, std::string_view reason = "the peer broke the protocol") {
        gate().cut_off(connection, reason);
    }

    // Exempts a trusted peer from GateOptions::max_unsent_bytes. The caller must then bound what it sends to the peer.
    void exempt(ConnectionNumber connection) { gate().exempt(connection); }

    GateStatistics statistics() const;

  private:
    struct Attachment {
        std::string endpoint;
        std::uint64_t started_ms = 0;
        int fd = -1;  // libzmq's end of the inner socket; -1 until it has connected
        std::uint64_t large_frames_sent = 0;
    };

    void handle_events();
    void attach(const GateMailbox::Arrival& arrival);
    void detach(ConnectionNumber connection);
    void detach_unconnected(std::uint64_t now_ms);
    void log_cut_offs(std::uint64_t now_ms);

    const bool is_router_;
    std::map<ConnectionNumber, Attachment> attachments_;
    std::map<std::string, ConnectionNumber> by_endpoint_;
    zmq::message_t sender_;
    std::uint16_t port_ = 0;
    std::uint64_t handshakes_failed_ = 0;
    std::uint64_t logged_cut_offs_ = 0;
    std::uint64_t next_log_ms_ = 0;
    std::uint64_t next_sweep_ms_ = 0;
};

}  // namespace sedge::node
