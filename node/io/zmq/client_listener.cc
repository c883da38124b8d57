#include "node/io/zmq/client_listener.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "node/io/net/listener.h"
#include "node/io/os/wall_clock.h"
#include "node/io/zmq/reply_envelope.h"
#include "schema/batch/message_size.h"
#include "schema/limits.h"
#include "schema/response.h"

namespace sedge::node {
namespace {

constexpr int kClientBacklog = 128;
constexpr int kSendQueueMessages = 200'000;             // the ledger's bytes are the real limit
constexpr std::size_t kSharedHeaderBytes = 1024;        // a header from here on goes without a copy
constexpr std::size_t kWideResponseBytes = 256U << 10;  // more than a unix socket takes by default
constexpr std::size_t kMostRequestBytes = limits::kMaxHeaderBytes + limits::kMaxFrameBytes;
constexpr std::uint64_t kReconnectMs = 2'000;  // for a handshake with keys and one request over a slow line

GatedSocketOptions router_options(const ClientListenerOptions& options) {
    GatedSocketOptions socket;
    socket.gate.max_connections = options.max_connections;
    socket.gate.limits.message_cost = message_cost(kMostRequestBytes, limits::kMaxFramesPerMessage);
    socket.gate.limits.unfinished_cost = options.max_unfinished_bytes;
    socket.gate.limits.turnless_cost = socket.gate.limits.turn_cost = options.max_unfinished_bytes / 4;
    socket.gate.credits_heartbeats = true;
    socket.gate.answers_held_peers = true;
    socket.gate.takes_lent_frames = true;
    socket.send_queue_messages = kSendQueueMessages;
    socket.handshake_timeout_ms = options.handshake_timeout_ms;
    socket.linger_ms = options.linger_ms;
    socket.security = options.security;
    return socket;
}

Admission with_handler(Admission admission, ZapHandler& zap) {
    admission.zap = &zap;
    return admission;
}

std::size_t size_of(const Send& answer) {
    std::size_t bytes = answer.header.size();
    for (const SharedBytes& frame : answer.body) bytes += frame.size();
    return bytes;
}

std::size_t count_large_frames(const Send& answer) {
    const auto is_large = [](const auto& frame) { return frame.size() >= FrameScanner::kLargeFrameBytes; };
    return static_cast<std::size_t>(std::ranges::count_if(answer.body, is_large)) + (is_large(answer.header) ? 1 : 0);
}

}  // namespace

Result<std::unique_ptr<ClientListener>> ClientListener::open(NetworkThread& network,
                                                             const ClientListenerOptions& options) {
    auto listener = Listener::open(options.listen, kClientBacklog);
    if (!listener.ok()) return listener.status();
    try {
        auto opened = std::make_unique<ClientListener>(network, options, std::move(listener).value());
        if (auto status = opened->listen_on_ipc(options.ipc_path); !status.ok()) return status;
        return opened;
    } catch (const std::exception& error) {
        return Status{ErrorCode::invalid_config, std::string("cannot open the socket for clients: ") + error.what()};
    }
}

ClientListener::ClientListener(NetworkThread& network, const ClientListenerOptions& options, Listener listener)
    : address_(listener.address()),
      has_keys_(options.security.keys.has_value()),
      ledger_(options.replies),
      router_(network, context_, zmq::socket_type::router, router_options(options),
              with_handler(options.admission, zap_)) {
    router_.socket().set(zmq::sockopt::router_mandatory, true);
    router_.listen(std::move(listener));
    if (!options.serves_loopback) return;
    if (auto local = Listener::open_loopback(address_, kClientBacklog)) router_.listen(std::move(*local));
}

Status ClientListener::listen_on_ipc(const std::string& path) {
    if (path.empty()) return {};
    auto listener = socket_file_.listen(path, kClientBacklog);
    if (!listener.ok()) return listener.status();
    router_.listen(std::move(listener).value());
    return {};
}

bool ClientListener::receive(Request& request) {
    while (true) {
        const Received received = router_.receive(message_);
        was_empty_ = received == Received::nothing;
        if (was_empty_) return false;
        ++counts_.messages_received;
        counts_.bytes_received += message_.total_bytes();
        if (received == Received::message) break;
        ++counts_.dropped_too_many_frames;
    }
    // What cannot be unpacked is rejected below. Only an envelope's first frame may look the same.
    if (message_.frames() == 1) router_.unpack(message_);
    request.from.principal = router_.sender_principal();
    if (!open_envelope(router_.sender(), message_, request.from)) reject_undecodable(request.from);
    request.message = &message_;
    request.bytes = message_.total_bytes();
    return true;
}

// A REQ socket could never send again without a response.
void ClientListener::reject_undecodable(const ConnectionId& from) {
    Send answer{from, {}, {}, 0};
    const Status status{ErrorCode::bad_request, "a request is a msgpack array [version, api, correlation_id, fields]"};
    encode_response(0, ErrorResponse{status, {}, {}, {}}, answer.header);
    send(std::move(answer), last_send_ms_);
}

bool ClientListener::send_routing_id(std::string_view routing_id) {
    was_empty_ = false;  // sending, zmq may notice what has come
    try {
        if (router_.socket().send(zmq::buffer(routing_id), zmq::send_flags::sndmore | zmq::send_flags::dontwait))
            return true;
        ++counts_.dropped_unread;
    } catch (const zmq::error_t&) {
        ++counts_.dropped_unroutable;
    }
    return false;
}

bool ClientListener::send_frames(std::span<const std::string_view> address, Send& answer,
                                 const std::shared_ptr<void>& receipt) {
    if (!send_routing_id(address.front())) return false;
    if (answer.quiet_ms != 0) router_.expect_silence(address.front(), answer.quiet_ms);
    // From here on the ROUTER takes the frames without waiting.
    for (const std::string_view frame : address.subspan(1)) {
        // Headers and batches are longer.
        if (has_keys_ && frame.size() == kPongBytes) router_.announce_lookalike(address.front());
        router_.socket().send(zmq::buffer(frame), zmq::send_flags::sndmore);
    }
    if (!receipt && address.size() == 1 && answer.body.empty()) router_.pack(address.front(), answer.header);
    router_.lend_large_frames(address.front(), address.size(), answer.body, receipt);  // the envelope and the header
    if (size_of(answer) >= kWideResponseBytes) router_.widen_for(address.front());
    const std::size_t large_frames = has_keys_ ? count_large_frames(answer) : 0;
    if (large_frames != 0) router_.hold_until_sent(address.front(), large_frames, receipt);
    const bool share_header = receipt && (answer.body.empty() || answer.header.size() >= kSharedHeaderBytes);
    const bool sent =
        send_message(router_.socket(), std::move(answer.header), share_header, std::move(answer.body), receipt);
    ++(sent ? counts_.answers_sent : counts_.dropped_unroutable);
    return sent;
}

bool ClientListener::send(Send&& answer, std::uint64_t now_ms) {
    last_send_ms_ = now_ms;
    if (!has_envelope(answer.to)) {
        const std::string_view routing_id = answer.to.id;
        return book_and_send(answer.to, answer.reply_bytes, std::span(&routing_id, 1), answer, now_ms);
    }
    constexpr std::size_t kRoutingIdAndDelimiter = 2;
    const std::vector<std::string_view> address = address_frames(answer.to);
    if (address.size() <= kRoutingIdAndDelimiter)
        return book_and_send(answer.to, answer.reply_bytes, address, answer, now_ms);
    // A client can invent any number of envelopes, so all of them share the budget of their connection.
    book_and_send(ConnectionId{std::string(address.front()), answer.to.origin, answer.to.principal}, 0, address, answer,
                  now_ms);
    return false;
}

bool ClientListener::book_and_send(const ConnectionId& account, std::size_t reply_bytes,
                                   std::span<const std::string_view> address, Send& answer, std::uint64_t now_ms) {
    std::size_t wire_bytes = size_of(answer);
    for (const std::string_view frame : address.subspan(1)) wire_bytes += frame.size();
    const bool wants_receipt = !answer.body.empty() || answer.header.size() >= kSharedHeaderBytes;
    std::size_t booked_bytes = wire_bytes - (answer.header.size() - budgeted_bytes(answer.header.size()));
    for (const SharedBytes& frame : answer.body) booked_bytes -= frame.size() - budgeted_bytes(frame.size());
    const auto booking = ledger_.book(account, booked_bytes, reply_bytes, wants_receipt, now_ms);
    if (!booking.accepted) {
        ++counts_.dropped_unread;
        return false;
    }
    if (send_frames(address, answer, booking.receipt)) counts_.bytes_sent += wire_bytes;
    return true;
}

void ClientListener::forget_idle(std::uint64_t now_ms, const Taken& taken) {
    ledger_.forget_idle(now_ms, taken);
    for (const ConnectionId& client : ledger_.holders_of_full_budget()) {
        router_.disconnect_if_not_reading(has_envelope(client) ? address_frames(client).front()
                                                               : std::string_view(client.id));
    }
}

bool ClientListener::has_input() { return !std::exchange(was_empty_, false) && router_.has_input(); }

std::string ClientListener::address_of(const ConnectionId& client) {
    return router_.address_of(has_envelope(client) ? address_frames(client).front() : std::string_view(client.id));
}

void ClientListener::maintain() {
    was_empty_ = false;
    router_.maintain();
}

void ClientListener::begin_drain() {
    if (is_node_removed_ && router_.hang_up_all()) drain_ends_ms_ = coarse_monotonic_ms() + kReconnectMs;
}

bool ClientListener::is_drained() const { return coarse_monotonic_ms() >= drain_ends_ms_; }

ClientListener::Statistics ClientListener::statistics() const {
    Statistics now = counts_;
    now.unread_bytes = ledger_.outstanding_bytes();
    now.incoming = router_.statistics();
    return now;
}

}  // namespace sedge::node
