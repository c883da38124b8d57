// A DEALER or SUB that connects to one untrusted address through a gate, and reconnects by itself. Event loop only.
//
// Messages that are sent while it is not connected wait in libzmq's queue. A refused handshake drops that queue, and so
// does every failed attempt of a socket with SocketSecurity::has_fallback().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/io/zmq/dial_plan.h"
#include "node/io/zmq/gated_socket.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {

class DialingSocket : public GatedSocket {
  public:
    // nullptr if `endpoint` is not a TCP endpoint with a numeric host, or if the process is out of descriptors.
    static std::unique_ptr<DialingSocket> open(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                                               const GatedSocketOptions& options, std::string_view endpoint);
    // For open().
    DialingSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                  const GatedSocketOptions& options);

    // Call it when one of event_fds() is readable. True if an established connection has broken since the last call.
    bool update();
    // Whether the handshake has succeeded, as of the last update().
    bool is_connected() const { return is_connected_; }
    DialRefusal refusal() const { return plan_.refusal(); }

    // Takes the next message. Receiving from socket() directly would not credit the gate.
    Received receive(ZmqInbound& message);

  private:
    void connect();
    void on_disconnected();
    DialRefusal take_refusal();

    const SocketSecurity security_;
    const std::optional<CurveKey> server_key_;
    DialPlan plan_;
    std::string inner_endpoint_;
    std::optional<Event> failure_;  // of the current connection; libzmq does not reconnect after it
    std::uint64_t seen_hang_ups_in_greeting_ = 0;
    std::uint64_t seen_hang_ups_after_hello_ = 0;
    bool is_connected_ = false;
};

}  // namespace sedge::node
