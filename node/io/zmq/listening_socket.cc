#include "node/io/zmq/listening_socket.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "node/io/os/log.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

constexpr int kHandshakeEvents =
    ZMQ_EVENT_CONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL;
constexpr int kConnectionEnds = ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED;
constexpr std::uint64_t kCutOffLogIntervalMs = 10'000;
// libzmq reports no event when it has no descriptor for a connection.
constexpr std::uint64_t kAttachTimeoutMs = 10'000;
// Without an interval for reconnecting, libzmq would remove a closed connection by itself.
constexpr int kNeverMs = 100'000'000;
// Linux doubles the size. The kernel's buffers are in no budget, so their number is bounded.
constexpr int kWideInnerBytes = 512 << 10;
constexpr std::size_t kMaxWidened = 8;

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
                                 const GatedSocketOptions& options, Admission admission)
    : GatedSocket(network, context, type, options, kHandshakeEvents | kConnectionEnds),
      is_router_(type == zmq::socket_type::router),
      handshake_timeout_ms_(options.handshake_timeout_ms),
      security_(options.security),
      connections_(security_, gate(), std::move(admission)) {
    socket().set(zmq::sockopt::reconnect_ivl, kNeverMs);
}

ListeningSocket::~ListeningSocket() { gate().stop_listening(); }

void ListeningSocket::listen(Listener listener) {
    if (port_ == 0) port_ = listener.address().port;
    gate().listen(std::move(listener));
}

std::vector<int> ListeningSocket::event_fds() const {
    const auto own = GatedSocket::event_fds();
    std::vector<int> fds(own.begin(), own.end());
    if (connections_.zap() != nullptr) fds.push_back(connections_.zap()->fd());
    return fds;
}

// Events come first. After a protocol error libzmq frees the connection's session but keeps a pointer to it under the
// endpoint; disconnecting that endpoint later could end a newer session at the same address.
void ListeningSocket::maintain() {
    auto arrivals = gate().take_arrivals();
    handle_events();
    for (auto& arrival : arrivals) attach(std::move(arrival));
    if (connections_.zap() != nullptr) connections_.zap()->serve();
    const std::uint64_t now_ms = coarse_monotonic_ms();
    if (now_ms >= next_sweep_ms_) {
        next_sweep_ms_ = now_ms + kAttachTimeoutMs;
        const std::uint64_t added_ms = now_ms - std::min(now_ms, kAttachTimeoutMs);
        for (const ConnectionNumber connection : connections_.unconnected(added_ms)) detach(connection);
    }
    report(now_ms);
}

void ListeningSocket::reauthenticate() {
    for (const ConnectionNumber connection : connections_.revoke_invalid()) gate().hang_up(connection);
}

bool ListeningSocket::hang_up_all() {
    const std::vector<ConnectionNumber> all = connections_.all();
    for (const ConnectionNumber connection : all) gate().hang_up(connection);
    return !all.empty();
}

void ListeningSocket::handle_events() {
    while (const auto event = next_event()) {
        auto* const connection = connections_.find_by_endpoint(event->endpoint);
        if (connection == nullptr) continue;
        connections_.on_event(*connection, event->kind, event->value);
        if ((event->kind & kConnectionEnds) != 0) detach(connection->connection);
    }
}

void ListeningSocket::attach(GateMailbox::Arrival arrival) {
    const auto& connection = connections_.add(std::move(arrival), coarse_monotonic_ms());
    if (is_router_) socket().set(zmq::sockopt::connect_routing_id, routing_id_of(connection.connection));
    if (security_.keys) {
        const auto keys = security_.keys_for(connection.protection);
        if (keys) socket().set(zmq::sockopt::curve_secretkey, zmq::buffer(keys->secret_key));
        socket().set(zmq::sockopt::curve_server, keys.has_value());  // false selects plain text
        socket().set(zmq::sockopt::zap_domain, connections_.zap_domain(connection.connection));
    }
    const bool has_timer = !connection.is_version_2 || connection.is_encrypted();
    socket().set(zmq::sockopt::handshake_ivl, has_timer ? handshake_timeout_ms_ : 0);
    socket().connect(connection.endpoint);
}

void ListeningSocket::detach(ConnectionNumber connection) {
    while (is_router_ && read_ahead()) {  // it ends, because the gate gets no credit meanwhile
    }
    forget_endpoint(connections_.find(connection)->endpoint);
    connections_.remove(connection);
    widened_.erase(connection);
    gate().on_dropped(connection);
}

void ListeningSocket::report(std::uint64_t now_ms) {
    const GateStatistics now = gate().statistics();
    const std::uint64_t failed = now.greetings_failed - std::exchange(counted_greetings_failed_, now.greetings_failed);
    if (failed != 0) connections_.on_greetings_failed(failed, now.last_failed_greeting_address);
    connections_.log_refusals(port_, now_ms);
    if (now.cut_off == logged_cut_offs_ || now_ms < next_log_ms_) return;
    next_log_ms_ = now_ms + kCutOffLogIntervalMs;
    log_warning("hung_up", {{"connections", now.cut_off - std::exchange(logged_cut_offs_, now.cut_off)},
                            {"port", port_},
                            {"last", now.last_cut_off_address},
                            {"reason", now.last_cut_off_reason}});
}

bool ListeningSocket::has_input() { return (GatedSocket::has_input() && read_ahead()) || !ahead_.empty(); }

// False if no message waits in libzmq.
bool ListeningSocket::read_ahead() {
    for (zmq::message_t frame; receive_frame(socket(), frame);) {
        if (!ahead_.emplace_back(std::move(frame)).more()) return true;
    }
    return false;
}

Received ListeningSocket::receive(ZmqInbound& message) {
    if (gate().has_news()) maintain();
    while (true) {
        if (!receive_frame(socket(), sender_, &ahead_)) {
            gate().on_drained();
            return Received::nothing;
        }
        const MessageSize size = receive_message(socket(), message, &ahead_);
        const auto* const from = connections_.find(connection_named(sender()));
        if (from == nullptr) continue;
        gate().on_taken(from->connection, size.bytes, size.frames, from->is_encrypted());
        if (!from->may_send()) continue;
        sender_connection_ = from->connection;
        sender_principal_ = from->identity.principal;
        return size.frames == message.frames() ? Received::message : Received::too_many_frames;
    }
}

bool ListeningSocket::unpack(ZmqInbound& message) {
    if (message.frames() == 0 || !is_packed(message.bytes(0))) return true;
    auto& connection = *connections_.find(sender_connection_);
    if (!message.expand(connection.unpacker.unpack(message.bytes(0)))) return false;
    if (!connection.packer) connection.packer.emplace();
    return true;
}

void ListeningSocket::pack(std::string_view routing_id, Buffer& frame) {
    auto* const connection = connections_.find(connection_named(routing_id));
    std::vector<SharedBytes> no_body;
    if (connection != nullptr && connection->packer)
        connection->packer->pack(coarse_monotonic_ms(), Packing::headers, frame, no_body);
}

void ListeningSocket::hold_until_sent(std::string_view routing_id, std::size_t large_frames,
                                      std::shared_ptr<void> receipt) {
    auto* const connection = connections_.find(connection_named(routing_id));
    if (connection == nullptr || !connection->is_encrypted()) return;
    connection->large_frames_sent += large_frames;
    gate().hold(connection->connection, connection->large_frames_sent, std::move(receipt));
}

void ListeningSocket::lend_large_frames(std::string_view routing_id, std::size_t leading_frames,
                                        std::vector<SharedBytes>& body, const std::shared_ptr<void>& receipt) {
    const auto* const connection = connections_.find(connection_named(routing_id));
    if (connection != nullptr && connection->lent_frames) connection->lent_frames->lend(leading_frames, body, receipt);
}

// libzmq sets ZMQ_SNDBUF only for TCP. It may just have closed the descriptor, which another socket can have by now.
void ListeningSocket::widen_for(std::string_view routing_id) {
    const auto* const connection = connections_.find(connection_named(routing_id));
    if (connection == nullptr || widened_.size() >= kMaxWidened || !widened_.insert(connection->connection).second)
        return;
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    if (::getsockopt(connection->fd, SOL_SOCKET, SO_DOMAIN, &family, &size) == 0 && family == AF_UNIX)
        ::setsockopt(connection->fd, SOL_SOCKET, SO_SNDBUF, &kWideInnerBytes, sizeof kWideInnerBytes);
}

void ListeningSocket::announce_lookalike(std::string_view routing_id) {
    gate().on_lookalike_sent(connection_named(routing_id));
}

void ListeningSocket::disconnect_if_not_reading(std::string_view routing_id) {
    const auto* const connection = connections_.find(connection_named(routing_id));
    if (connection != nullptr) gate().cut_off_if_not_reading(connection->connection);
}

void ListeningSocket::expect_silence(std::string_view routing_id, std::uint32_t silence_ms) {
    const auto* const connection = connections_.find(connection_named(routing_id));
    if (connection != nullptr) gate().expect_silence(connection->connection, silence_ms);
}

std::string ListeningSocket::address_of(std::string_view routing_id) {
    const auto* const connection = connections_.find(connection_named(routing_id));
    return connection == nullptr ? "" : connection->address;
}

std::optional<ConnectionNumber> ListeningSocket::connection_of(const zmq::message_t& message) {
    handle_events();
    const auto* const connection = connections_.find_by_fd(zmq_msg_get(message.handle(), ZMQ_SRCFD));
    return connection == nullptr ? std::nullopt : std::optional(connection->connection);
}

}  // namespace sedge::node
