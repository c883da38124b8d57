#include "node/io/zmq/dialing_socket.h"

#include <system_error>
#include <utility>

namespace sedge::node {
namespace {

// After a broken connection. The gate backs off further while the address refuses connections.
constexpr int kRedialMs = 50;
// A socket with a fallback reconnects in update(), because libzmq would keep the mechanism and the key.
constexpr int kRedialWithFallbackMs = 30'000;
constexpr int kFinalFailures = ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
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
        dialing->inner_endpoint_ = *inner_endpoint;
        dialing->connect();
        return dialing;
    } catch (const zmq::error_t&) {
        return nullptr;
    } catch (const std::system_error&) {
        return nullptr;
    }
}

DialingSocket::DialingSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                             const GatedSocketOptions& options)
    : GatedSocket(network, context, type, options,
                  ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED | kFinalFailures),
      security_(options.security),
      server_key_(options.server_key),
      plan_(security_) {
    socket().set(zmq::sockopt::reconnect_ivl, security_.has_fallback() ? kRedialWithFallbackMs : kRedialMs);
    socket().set(zmq::sockopt::handshake_ivl, options.handshake_timeout_ms + kDialTimeoutMs);
}

void DialingSocket::connect() {
    if (const auto keys = security_.keys_for(plan_.protection())) {
        socket().set(zmq::sockopt::curve_secretkey, zmq::buffer(keys->secret_key));
        socket().set(zmq::sockopt::curve_publickey, zmq::buffer(keys->public_key));
        socket().set(zmq::sockopt::curve_serverkey, zmq::buffer(server_key_.value_or(keys->public_key)));
    } else if (security_.keys) {
        socket().set(zmq::sockopt::curve_server, false);  // selects plain text
    }
    socket().connect(inner_endpoint_);
}

bool DialingSocket::update() {
    if (gate().has_news()) gate().take_arrivals();  // a dialing gate has none; this clears its descriptor
    bool has_broken = false;
    while (const auto event = next_event()) {
        if (event->kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
            is_connected_ = true;
            plan_.on_connected();
        } else if (event->kind == ZMQ_EVENT_DISCONNECTED) {
            has_broken = std::exchange(is_connected_, false) || has_broken;
            on_disconnected();
        } else {
            failure_ = event;
        }
    }
    return has_broken;
}

void DialingSocket::on_disconnected() {
    const DialRefusal refusal = take_refusal();
    const std::chrono::milliseconds delay(plan_.on_ended(refusal));
    const bool must_reconnect = std::exchange(failure_, std::nullopt).has_value() || security_.has_fallback();
    if (must_reconnect || refusal != DialRefusal::none) gate().delay_dial(delay);
    if (!must_reconnect) return;
    forget_endpoint(inner_endpoint_);
    connect();
}

// A server with another key hangs up after our HELLO. A stock libzmq server with another mechanism often hangs up
// before it has sent the rest of its greeting.
DialRefusal DialingSocket::take_refusal() {
    const GateStatistics now = gate().statistics();
    const bool in_greeting =
        std::exchange(seen_hang_ups_in_greeting_, now.hang_ups_in_greeting) != now.hang_ups_in_greeting;
    const bool after_hello =
        std::exchange(seen_hang_ups_after_hello_, now.hang_ups_after_hello) != now.hang_ups_after_hello;
    const bool is_mismatch = failure_ && failure_->value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH;
    if (plan_.protection() == Protection::plain) return is_mismatch ? DialRefusal::peer_needs_keys : DialRefusal::none;
    if (is_mismatch || in_greeting) return DialRefusal::peer_has_no_keys;
    const bool is_rejected = failure_ && failure_->kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
    return after_hello || is_rejected ? DialRefusal::wrong_key : DialRefusal::none;
}

Received DialingSocket::receive(ZmqInbound& message) {
    const MessageSize size = receive_message(socket(), message);
    if (size.frames == 0) {
        gate().on_drained();
        return Received::nothing;
    }
    gate().on_taken(kDialedConnection, size.bytes, size.frames, plan_.protection() != Protection::plain);
    return size.frames == message.frames() ? Received::message : Received::too_many_frames;
}

}  // namespace sedge::node
