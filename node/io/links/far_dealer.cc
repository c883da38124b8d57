#include "node/io/links/far_dealer.h"

#include <utility>
#include <vector>

#include "schema/limits.h"

namespace sedge::node {
namespace {

constexpr int kFarEvents = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                           ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED;
constexpr int kZapTemporaryFailure = 500;
// A header, and batches that may exceed the fetch's limit by one.
constexpr std::uint64_t kMostFarResponseBytes = limits::kMaxFrameBytes + 2 * limits::kMaxResponseBytes;
// The link engine tests an idle connection itself, so TCP's probes begin as late as Linux allows.
constexpr int kFarKeepaliveIdleS = 32'767;

GatedSocketOptions far_dealer_options() {
    GatedSocketOptions options;
    options.gate.max_connections = 1;
    options.gate.limits.message_cost = message_cost(kMostFarResponseBytes, limits::kMaxFramesPerMessage);
    options.gate.tcp.keepalive_idle_s = kFarKeepaliveIdleS;
    options.handshake_timeout_ms = 0;  // the engine gives a connection up only if nothing moves
    return options;
}

}  // namespace

FarDealer::FarDealer(const Shared& shared, const std::optional<ClientKeys>& keys)
    : GatedSocket(shared.network, shared.context, zmq::socket_type::dealer, far_dealer_options(), kFarEvents),
      shared_(shared),
      is_encrypted_(keys.has_value()) {
    socket().set(zmq::sockopt::reconnect_ivl, -1);
    if (keys) {
        socket().set(zmq::sockopt::curve_secretkey, zmq::buffer(keys->own.secret_key));
        socket().set(zmq::sockopt::curve_publickey, zmq::buffer(keys->own.public_key));
        socket().set(zmq::sockopt::curve_serverkey, zmq::buffer(keys->server));
    }
    watches_.emplace_back(shared.poller, fd(), [this] {
        if (has_input()) shared_.on_news();
    });
    for (const int each : event_fds()) {
        watches_.emplace_back(shared.poller, each, [this] {
            has_events_ = true;
            shared_.on_news();
        });
    }
}

FarDealer::State FarDealer::update() {
    if (!std::exchange(has_events_, false)) return state_;
    for (const GateMailbox::Arrival& arrival : gate().take_arrivals()) {
        connection_ = arrival.connection;
        socket().connect(arrival.endpoint);
    }
    while (const auto event = next_event()) on_event(*event);
    return state_;
}

void FarDealer::on_event(const Event& event) {
    if (state_ == State::established) {
        state_ = State::broken;
    } else if (state_ != State::handshaking) {
        return;
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        state_ = State::established;
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        state_ = event.value == kZapTemporaryFailure ? State::connection_quota : State::unknown_key;
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) {
        const bool is_mismatch = event.value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH;
        state_ = is_mismatch ? State::mechanism_mismatch : State::malformed;
    } else {
        state_ = State::hung_up;
    }
}

// The queue has no limit, so libzmq refuses a message only if the connection has ended. The monitor reports that.
void FarDealer::send(gateway::EncodedRequest request) {
    std::vector<SharedBytes> body;
    if (!request.body.empty()) body.push_back(SharedBytes::take(std::move(request.body)));
    send_message(socket(), std::move(request.header), false, std::move(body), nullptr);
    if (has_input()) shared_.on_news();  // sending may have reset the descriptor
}

std::optional<gateway::link::FarResponse> FarDealer::receive() {
    ZmqInbound& message = shared_.message;
    const MessageSize size = receive_message(socket(), message);
    if (size.frames == 0) {
        gate().on_drained();
        return std::nullopt;
    }
    gate().on_taken(connection_, size.bytes, size.frames, is_encrypted_);
    std::optional<gateway::link::FarResponse> response;
    const bool is_whole = size.frames == message.frames();
    if (is_whole && (!is_packed(message.bytes(0)) || message.expand(unpacker_.unpack(message.bytes(0))))) {
        response.emplace(gateway::link::FarResponse{message.share(0)});
        for (std::size_t frame = 1; frame < message.frames(); ++frame) response->frames.push_back(message.share(frame));
    } else {
        state_ = State::malformed;
        shared_.on_news();
    }
    message.clear();
    return response;
}

}  // namespace sedge::node
