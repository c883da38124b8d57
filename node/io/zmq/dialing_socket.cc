#include "node/io/zmq/dialing_socket.h"

#include <system_error>
#include <utility>

namespace sedge::node {
namespace {

// After a broken connection. The gate backs off further while the address refuses connections.
constexpr int kRedialMs = 50;
// libzmq's handshake timer also covers the gate's back-off and the TCP handshake.
constexpr int kDialTimeoutMs = 4'000;

}  // namespace

std::unique_ptr<DialingSocket> DialingSocket::open(NetworkThread& network, zmq::context_t& context,
                                                   zmq::socket_type type, const GatedSocketOptions& options,
                                                   std::string_view endpoint) {
    try {
        auto dialing = std::make_unique<DialingSocket>(network, context, type, options);
        const auto inner_endpoint = dialing->gate().dial(endpoint);
        if (!inner_endpoint) return nullptr;
        dialing->socket().connect(*inner_endpoint);
        return dialing;
    } catch (const zmq::error_t&) {
        return nullptr;
    } catch (const std::system_error&) {
        return nullptr;
    }
}

DialingSocket::DialingSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                             const GatedSocketOptions& options)
    : GatedSocket(network, context, type, options, ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED) {
    socket().set(zmq::sockopt::reconnect_ivl, kRedialMs);
    socket().set(zmq::sockopt::handshake_ivl, options.handshake_timeout_ms + kDialTimeoutMs);
    if (options.curve) {
        socket().set(zmq::sockopt::curve_publickey, options.curve->public_key);
        socket().set(zmq::sockopt::curve_serverkey, options.curve->public_key);
    }
}

bool DialingSocket::update() {
    if (gate().has_news()) gate().take_arrivals();  // a dialing gate has none; this clears its descriptor
    bool has_broken = false;
    while (const auto event = next_event()) {
        const bool was_connected = std::exchange(is_connected_, event->kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED);
        has_broken = has_broken || (was_connected && !is_connected_);
    }
    return has_broken;
}

Received DialingSocket::receive(ZmqInbound& message) {
    const MessageSize size = receive_message(socket(), message);
    if (size.frames == 0) {
        gate().on_drained();
        return Received::nothing;
    }
    gate().on_taken(kDialedConnection, size.bytes, size.frames);
    return size.frames == message.frames() ? Received::message : Received::too_many_frames;
}

}  // namespace sedge::node
