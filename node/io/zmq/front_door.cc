#include "node/io/zmq/front_door.h"

#include <zmq.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "node/io/net/listener.h"
#include "node/io/zmq/reply_envelope.h"
#include "node/io/zmq/zmq_socket.h"
#include "schema/limits.h"
#include "schema/response.h"

namespace sedge::node {
namespace {

constexpr int kClientBacklog = 128;  // the limit of connections may be exceeded by so many
constexpr int kSendQueueMessages = 200'000;  // the ledger's bytes are the real limit
// Messages that zmq receives ahead of the loop, for each connection. Fewer cost small messages a third more processor time each; it can
// not be changed later: libzmq tells a sender only now and then how much was read, counted in this limit, so a sender that is shown
// a smaller one may wait for ever for a queue that is empty already.
constexpr int kReceiveQueueMessages = 512;
constexpr std::size_t kSharedHeaderBytes = 1024;  // a header from here on goes without a copy
constexpr int kClientKeepaliveIdleS = 15, kClientKeepaliveIntervalS = 5, kClientKeepaliveProbes = 3;
constexpr std::size_t kMostRequestBytes = limits::kMaxHeaderBytes + limits::kMaxFrameBytes;
constexpr int kStuckClientMs = 300'000;  // a client that takes nothing for so long is cut off
constexpr const char* kMonitorEndpoint = "inproc://sedge.front_door";
constexpr int kMonitoredEvents =
    ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL |
    ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;

}  // namespace

Result<std::unique_ptr<FrontDoor>> FrontDoor::open(const FrontDoorOptions& options) {
    auto listener = Listener::open(options.listen, kClientBacklog);
    if (!listener.ok()) return listener.status();
    auto door = std::make_unique<FrontDoor>(options);
    door->address_ = listener->address();
    door->listener_.emplace(std::move(listener).value());
    return door;
}

FrontDoor::FrontDoor(const FrontDoorOptions& options)
    : options_(options), ledger_(options.replies), incoming_(options.max_connections, {kMostRequestBytes}) {
    zmq_msg_init(&routing_id_);
}

FrontDoor::~FrontDoor() {
    close_with_monitor(socket_, monitor_);
    zmq_msg_close(&routing_id_);
    if (context_ != nullptr) zmq_ctx_term(context_);
}

Status FrontDoor::serve() {
    context_ = zmq_ctx_new();
    if (context_ == nullptr) return zmq_failure("zmq context");
    zmq_ctx_set(context_, ZMQ_IO_THREADS, 1);
    socket_ = zmq_socket(context_, ZMQ_ROUTER);
    if (socket_ == nullptr) return zmq_failure("zmq socket");

    set_options(socket_, {options_.linger_ms, kSendQueueMessages, kReceiveQueueMessages, options_.handshake_timeout_ms, kClientKeepaliveIdleS,
                          kClientKeepaliveIntervalS, kClientKeepaliveProbes, kStuckClientMs});
    set_option(socket_, ZMQ_ROUTER_MANDATORY, 1);
    monitor_ = open_monitor(context_, socket_, kMonitorEndpoint, kMonitoredEvents);
    if (monitor_ == nullptr) return zmq_failure("zmq monitor");
    incoming_.begin(monitor_, listener_->fd());
    set_option(socket_, ZMQ_USE_FD, listener_->fd());
    // zmq parses an address (and would not resolve a name), then uses our descriptor.
    if (zmq_bind(socket_, ("tcp://*:" + std::to_string(address_.port)).c_str()) != 0) return zmq_failure("listening on " + to_string(address_));
    listener_->release();
    listener_.reset();
    fd_ = descriptor_of(socket_);
    monitor_fd_ = descriptor_of(monitor_);
    if (fd_ < 0 || monitor_fd_ < 0) return zmq_failure("zmq descriptor");
    return {};
}

bool FrontDoor::receive(ConnectionId& from, ZmqInbound& message) {
    while (true) {
        const Received received = receive_message(socket_, &routing_id_, message);
        was_empty_ = received == Received::nothing;
        if (was_empty_) {
            incoming_.on_drained();
            return false;
        }
        ++counts_.messages_received;
        counts_.bytes_received += message.total_bytes();
        incoming_.on_taken(&routing_id_, message);
        if (received == Received::message) {
            const std::string_view routing_id(static_cast<const char*>(zmq_msg_data(&routing_id_)), zmq_msg_size(&routing_id_));
            if (!open_envelope(routing_id, message, from)) reject_undecodable(from);
            return true;
        }
        ++counts_.dropped_too_many_frames;
    }
}

// A REQ socket could never send again without a response.
void FrontDoor::reject_undecodable(const ConnectionId& from) {
    Send answer{from, {}, {}, 0};
    const Status status{ErrorCode::bad_request, "a request is a msgpack array [version, api, correlation_id, fields]"};
    encode_response(0, ErrorResponse{status, {}, {}, {}}, answer.header);
    send(std::move(answer), last_send_ms_);
}

bool FrontDoor::send_frames(std::span<const std::string_view> address, Send& answer, const std::shared_ptr<void>& receipt) {
    const std::string_view to = address.front();
    was_empty_ = false;  // sending, zmq may notice what has come
    if (zmq_send(socket_, to.data(), to.size(), ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0) {
        ++(errno == EHOSTUNREACH ? counts_.dropped_unroutable : counts_.dropped_unread);
        return false;
    }
    // From here on the ROUTER takes the frames without waiting.
    for (const std::string_view frame : address.subspan(1)) zmq_send(socket_, frame.data(), frame.size(), ZMQ_SNDMORE);
    const bool share_header = receipt && (answer.body.empty() || answer.header.size() >= kSharedHeaderBytes);
    const bool sent = send_message(socket_, std::move(answer.header), share_header, std::move(answer.body), receipt, 0);
    ++(sent ? counts_.answers_sent : counts_.dropped_unroutable);
    return sent;
}

bool FrontDoor::send(Send&& answer, std::uint64_t now_ms) {
    last_send_ms_ = now_ms;
    if (!has_envelope(answer.to)) {
        const std::string_view routing_id = answer.to.id;
        return book_and_send(answer.to, answer.reply_bytes, std::span(&routing_id, 1), answer, now_ms);
    }
    constexpr std::size_t kRoutingIdAndDelimiter = 2;
    const std::vector<std::string_view> address = address_frames(answer.to);
    if (address.size() <= kRoutingIdAndDelimiter) return book_and_send(answer.to, answer.reply_bytes, address, answer, now_ms);
    // A client can invent any number of envelopes, so all of them share the budget of their connection.
    book_and_send(ConnectionId{std::string(address.front())}, 0, address, answer, now_ms);
    return false;
}

bool FrontDoor::book_and_send(const ConnectionId& account, std::size_t reply_bytes, std::span<const std::string_view> address, Send& answer,
                              std::uint64_t now_ms) {
    std::size_t wire_bytes = answer.header.size();
    for (const std::string_view frame : address.subspan(1)) wire_bytes += frame.size();
    for (const auto& body : answer.body) wire_bytes += body.size();
    const bool wants_receipt = !answer.body.empty() || answer.header.size() >= kSharedHeaderBytes;
    const auto booking = ledger_.book(account, wire_bytes, reply_bytes, wants_receipt, now_ms);
    if (!booking.accepted) {
        ++counts_.dropped_unread;
        return false;
    }
    if (send_frames(address, answer, booking.receipt)) counts_.bytes_sent += wire_bytes;
    return true;
}

bool FrontDoor::has_input() { return !std::exchange(was_empty_, false) && node::has_input(socket_); }

FrontDoor::Statistics FrontDoor::statistics() const {
    Statistics now = counts_;
    now.unread_bytes = ledger_.outstanding_bytes();
    now.incoming = incoming_.statistics();
    return now;
}

}  // namespace sedge::node
