// A zmq socket that serves untrusted peers through a gate. Event loop only.
//
// The gate owns the listening sockets. For each connection that it accepts, the zmq socket *connects* to the gate, and
// libzmq copies the socket's options at that moment. Each connection therefore has its own
//  - mechanism and key, which the gate has chosen from the peer's greeting;
//  - ZAP domain, by which the handler knows the connection;
//  - routing id (ZMQ_CONNECT_ROUTING_ID). A ROUTER then ignores the id that the peer claims, even inside a CURVE
//    handshake. No peer can take over another's responses, or claim the id that libzmq would assign next, which makes
//    libzmq abort.
//
// If libzmq removes a connection while a message is half read, its fair queue may go on with another connection: it
// mixes their frames, or aborts. That needs a removed connection that the queue has not found empty yet. So
//  - only detach() removes connections, and it reads all waiting messages first;
//  - no call leaves a message half read, as a ROUTER's ZMQ_EVENTS would.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/io/zmq/connection_table.h"
#include "node/io/zmq/gated_socket.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {

struct PortStatistics : GateStatistics, ConnectionTable::Statistics {};

class ListeningSocket : public GatedSocket {
  public:
    // Throws like GatedSocket's constructor.
    ListeningSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                    const GatedSocketOptions& options, Admission admission = {});
    ~ListeningSocket();

    // All listeners share the socket's limits.
    void listen(Listener listener);

    // Readable when a connection has come or gone, or waits for the ZAP handler. They never change.
    std::vector<int> event_fds() const;
    // Attaches new connections and removes closed ones; no handshake ends without it. Call it when one of
    // event_fds() is readable, and at least once a second. Afterwards fd() may not report input that is waiting.
    void maintain();
    // Closes the connections whose keys no longer authenticate as the same principal.
    void reauthenticate();
    // Closes every connection, and goes on accepting new ones. False if there was none.
    bool hang_up_all();

    // For a ROUTER. libzmq's descriptor reports only changes, so call it before sleeping on fd().
    bool has_input();
    // For a ROUTER: takes the next message, without its routing id. Calls maintain() when connections are waiting.
    Received receive(ZmqInbound& message);
    // Restores the last message received, if it is packed. False if that fails.
    bool unpack(ZmqInbound& message);
    // Packs a message of one frame if its receiver has packed one. Call it once libzmq has taken the routing id.
    void pack(std::string_view routing_id, Buffer& frame);
    // Of the last message received.
    std::string_view sender() const { return sender_.to_string_view(); }
    ConnectionNumber sender_connection() const { return sender_connection_; }
    const Principal& sender_principal() const { return sender_principal_; }

    // For a ROUTER with keys. Under CURVE libzmq frees a frame once it has encrypted it, and holds the ciphertext
    // instead. This keeps `receipt` until the message just sent, with `large_frames` frames of
    // FrameScanner::kLargeFrameBytes or more, has left libzmq. Must be called for each message with such frames.
    void hold_until_sent(std::string_view routing_id, std::size_t large_frames, std::shared_ptr<void> receipt);
    // For a ROUTER with GateOptions::takes_lent_frames: call it once libzmq has taken a message's routing id. See
    // LentFrames::lend(). It does nothing under CURVE.
    void lend_large_frames(std::string_view routing_id, std::size_t leading_frames, std::vector<SharedBytes>& body,
                           const std::shared_ptr<void>& receipt);
    // For a ROUTER with GateOptions::credits_heartbeats: call it before sending a frame of kPongBytes.
    void announce_lookalike(std::string_view routing_id);
    // For a ROUTER: a large message then passes the unix socket in one step. It serves only a few connections at a
    // time.
    void widen_for(std::string_view routing_id);
    // For a ROUTER: see Gate::cut_off_if_not_reading().
    void disconnect_if_not_reading(std::string_view routing_id);
    // For a ROUTER: see Gate::expect_silence().
    void expect_silence(std::string_view routing_id, std::uint32_t silence_ms);
    // For a ROUTER: the peer's address, for the log; empty if the connection has closed.
    std::string address_of(std::string_view routing_id);

    // For an XPUB: the connection that sent a subscription; nullopt if it has closed.
    std::optional<ConnectionNumber> connection_of(const zmq::message_t& message);
    // `reason` is for the log and must be a literal.
    void disconnect(ConnectionNumber connection, std::string_view reason = "the peer broke the protocol") {
        gate().cut_off(connection, reason);
    }

    // Exempts a trusted peer from GateOptions::max_unsent_bytes. The caller must then bound what it sends to the peer.
    void exempt(ConnectionNumber connection) { gate().exempt(connection); }

    bool is_open(ConnectionNumber connection) { return connections_.find(connection) != nullptr; }
    PortStatistics statistics() const { return {gate().statistics(), connections_.statistics()}; }

  private:
    void handle_events();
    void attach(GateMailbox::Arrival arrival);
    void detach(ConnectionNumber connection);
    bool read_ahead();
    void report(std::uint64_t now_ms);

    const bool is_router_;
    const int handshake_timeout_ms_;
    const SocketSecurity security_;
    ConnectionTable connections_;
    std::set<ConnectionNumber> widened_;
    FrameQueue ahead_;  // whole messages, which the gate still counts as queued
    zmq::message_t sender_;
    ConnectionNumber sender_connection_ = 0;
    Principal sender_principal_;
    std::uint16_t port_ = 0;
    std::uint64_t counted_greetings_failed_ = 0;
    std::uint64_t logged_cut_offs_ = 0;
    std::uint64_t next_log_ms_ = 0;
    std::uint64_t next_sweep_ms_ = 0;
};

}  // namespace sedge::node
