#include "node/io/zmq/listening_socket.h"

#include <cassert>
#include <cstring>
#include <utility>
#include <vector>

#include "node/io/os/log.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

constexpr int kHandshakeFailures =
    ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
constexpr int kConnectionEnds = ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED;
constexpr std::uint64_t kCutOffLogIntervalMs = 10'000;
// libzmq reports no event when it has no descriptor for a connection.
constexpr std::uint64_t kAttachTimeoutMs = 10'000;

// libzmq reserves routing ids that start with a zero byte.
constexpr char kRoutingIdPrefix = 'c';
constexpr std::size_t kRoutingIdBytes = 1 + sizeof(ConnectionNumber);

std::string routing_id_of(ConnectionNumber connection) {
    std::string id(kRoutingIdBytes, kRoutingIdPrefix);
    std::memcpy(&id[1], &connection, sizeof connection);
    return id;
}

ConnectionNumber connection_named(std::string_view routing_id) {
    ConnectionNumber connection = 0;
    if (routing_id.size() == kRoutingIdBytes) std::memcpy(&connection, &routing_id[1], sizeof connection);
    return connection;
}

}  // namespace

ListeningSocket::ListeningSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                                 const GatedSocketOptions& options)
    : GatedSocket(network, context, type, options, ZMQ_EVENT_CONNECTED | kConnectionEnds | kHandshakeFailures),
      is_router_(type == zmq::socket_type::router) {
    socket().set(zmq::sockopt::reconnect_ivl, -1);
    if (options.curve) socket().set(zmq::sockopt::curve_server, true);
}

ListeningSocket::~ListeningSocket() { gate().stop_listening(); }

void ListeningSocket::listen(Listener listener) {
    if (port_ == 0) port_ = listener.address().port;
    gate().listen(std::move(listener));
}

// Events come first. After a protocol error libzmq frees the connection's session but keeps a pointer to it under the
// endpoint; disconnecting that endpoint later could end a newer session at the same address.
void ListeningSocket::maintain() {
    const auto arrivals = gate().take_arrivals();
    handle_events();
    for (const auto& arrival : arrivals) attach(arrival);
    const std::uint64_t now_ms = coarse_monotonic_ms();
    if (now_ms >= next_sweep_ms_) detach_unconnected(now_ms);
    if (now_ms >= next_log_ms_) log_cut_offs(now_ms);
}

void ListeningSocket::handle_events() {
    while (const auto event = next_event()) {
        if ((event->kind & kHandshakeFailures) != 0) ++handshakes_failed_;
        const auto found = by_endpoint_.find(event->endpoint);
        if (found == by_endpoint_.end()) continue;
        if (event->kind == ZMQ_EVENT_CONNECTED) attachments_.at(found->second).fd = event->value;
        if ((event->kind & kConnectionEnds) != 0) detach(found->second);
    }
}

void ListeningSocket::attach(const GateMailbox::Arrival& arrival) {
    attachments_.emplace(arrival.connection, Attachment{arrival.endpoint, coarse_monotonic_ms()});
    by_endpoint_.emplace(arrival.endpoint, arrival.connection);
    if (is_router_) socket().set(zmq::sockopt::connect_routing_id, routing_id_of(arrival.connection));
    socket().connect(arrival.endpoint);
}

void ListeningSocket::detach(ConnectionNumber connection) {
    const std::string endpoint = std::move(attachments_.at(connection).endpoint);
    attachments_.erase(connection);
    by_endpoint_.erase(endpoint);
    try {
        socket().disconnect(endpoint);
    } catch (const zmq::error_t&) {
        // After an orderly close, libzmq may have removed the endpoint already.
    }
    gate().on_dropped(connection);
}

void ListeningSocket::detach_unconnected(std::uint64_t now_ms) {
    next_sweep_ms_ = now_ms + kAttachTimeoutMs;
    std::vector<ConnectionNumber> expired;
    for (const auto& [connection, attachment] : attachments_) {
        if (attachment.fd < 0 && now_ms >= attachment.started_ms + kAttachTimeoutMs) expired.push_back(connection);
    }
    for (const ConnectionNumber connection : expired) detach(connection);
}

void ListeningSocket::log_cut_offs(std::uint64_t now_ms) {
    const GateStatistics now = gate().statistics();
    if (now.cut_off == logged_cut_offs_) return;
    next_log_ms_ = now_ms + kCutOffLogIntervalMs;
    log_warning("hung_up", {{"connections", now.cut_off - std::exchange(logged_cut_offs_, now.cut_off)},
                            {"port", port_},
                            {"last", now.last_cut_off_address},
                            {"reason", now.last_cut_off_reason}});
}

Received ListeningSocket::receive(ZmqInbound& message) {
    assert(is_router_);
    if (gate().has_news()) maintain();
    if (!receive_frame(socket(), sender_)) {
        gate().on_drained();
        return Received::nothing;
    }
    const MessageSize size = receive_message(socket(), message);
    gate().on_taken(connection_named(sender()), size.bytes, size.frames);
    return size.frames == message.frames() ? Received::message : Received::too_many_frames;
}

void ListeningSocket::hold_until_sent(std::string_view routing_id, std::size_t large_frames,
                                      std::shared_ptr<void> receipt) {
    const auto found = attachments_.find(connection_named(routing_id));
    if (found == attachments_.end()) return;
    found->second.large_frames_sent += large_frames;
    gate().hold(found->first, found->second.large_frames_sent, std::move(receipt));
}

std::optional<ConnectionNumber> ListeningSocket::connection_of(const zmq::message_t& message) {
    handle_events();
    const int fd = zmq_msg_get(message.handle(), ZMQ_SRCFD);
    for (const auto& [connection, attachment] : attachments_) {
        if (fd >= 0 && attachment.fd == fd) return connection;
    }
    return std::nullopt;
}

GateStatistics ListeningSocket::statistics() const {
    GateStatistics now = gate().statistics();
    now.handshakes_failed = handshakes_failed_;
    return now;
}

}  // namespace sedge::node
