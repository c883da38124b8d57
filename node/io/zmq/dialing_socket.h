// A DEALER or SUB that connects to one untrusted address through a gate, and reconnects by itself. Event loop only.
#pragma once

#include <memory>
#include <string_view>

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

    // Takes the next message. Receiving from socket() directly would not credit the gate.
    Received receive(ZmqInbound& message);

  private:
    bool is_connected_ = false;
};

}  // namespace sedge::node
