// Finds out which security mechanism a port offers. Internal to libsedge; used on the connection's thread only.
//
// A libzmq server hangs up without a word if the client has the wrong server key, and usually if the client has the
// wrong mechanism. So does a port forwarder whose node is down. The probe tells these apart: it opens a raw connection
// and reads the server's ZMTP greeting (ZeroMQ RFC 37). The answer is not authenticated, so it only chooses the error
// message; a client never changes its mechanism.
#pragma once

#include <cstdint>
#include <string>
#include <zmq.hpp>

#include "client/net/socket_monitor.h"

namespace sedge {

class GreetingProbe {
  public:
    enum class Answer : std::uint8_t { pending, plain, curve, none };

    // `offers_curve`: the mechanism in the probe's own greeting. Throws zmq::error_t.
    GreetingProbe(zmq::context_t& context, const std::string& endpoint, bool ipv6, bool offers_curve);

    // Call when socket() or monitor() is readable, until the answer is not `pending`. Throws zmq::error_t.
    Answer update();

    void* socket() { return socket_.handle(); }
    void* monitor() { return monitor_.socket(); }

  private:
    void send_up_to(zmq::message_t& peer, std::size_t bytes);

    zmq::socket_t socket_;
    SocketMonitor monitor_;
    std::string own_greeting_;
    std::size_t sent_bytes_ = 0;
    std::string received_;
};

}  // namespace sedge
