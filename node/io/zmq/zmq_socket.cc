#include "node/io/zmq/zmq_socket.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "schema/limits.h"

namespace sedge::node {
namespace {

bool receive_frame(void* socket, zmq_msg_t* frame) {
    int size;
    do size = zmq_msg_recv(frame, socket, ZMQ_DONTWAIT);
    while (size < 0 && errno == EINTR);
    return size >= 0;
}

// The rest of a message is there: zmq hands over whole ones.
void drop_rest(void* socket) {
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    while (receive_frame(socket, &frame) && zmq_msg_more(&frame)) {
    }
    zmq_msg_close(&frame);
}

}  // namespace

Status zmq_failure(const std::string& what) { return {ErrorCode::storage_failed, what + ": " + zmq_strerror(zmq_errno())}; }

void set_option(void* socket, int option, int value) { zmq_setsockopt(socket, option, &value, sizeof value); }

void set_options(void* socket, const ZmqSocketOptions& options) {
    set_option(socket, ZMQ_IPV6, 1);
    set_option(socket, ZMQ_LINGER, options.linger_ms);
    set_option(socket, ZMQ_SNDHWM, options.send_queue_messages);
    set_option(socket, ZMQ_RCVHWM, options.receive_queue_messages);
    const auto max_frame = static_cast<std::int64_t>(limits::kMaxFrameBytes);
    zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &max_frame, sizeof max_frame);
    set_option(socket, ZMQ_HANDSHAKE_IVL, options.handshake_timeout_ms);
    // TCP's own keepalive, not ZMQ_HEARTBEAT_*: libzmq 4.3.4 can abort on the heartbeat of a connection that has ended.
    set_option(socket, ZMQ_TCP_KEEPALIVE, 1);
    set_option(socket, ZMQ_TCP_KEEPALIVE_IDLE, options.keepalive_idle_s);
    set_option(socket, ZMQ_TCP_KEEPALIVE_INTVL, options.keepalive_interval_s);
    set_option(socket, ZMQ_TCP_KEEPALIVE_CNT, options.keepalive_probes);
    set_option(socket, ZMQ_TCP_MAXRT, options.stuck_ms);
}

int descriptor_of(void* socket) {
    int fd = -1;
    std::size_t size = sizeof fd;
    return zmq_getsockopt(socket, ZMQ_FD, &fd, &size) == 0 ? fd : -1;
}

bool has_input(void* socket) {
    int events = 0;
    std::size_t size = sizeof events;
    return zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size) == 0 && (events & ZMQ_POLLIN) != 0;
}

void* open_monitor(void* context, void* socket, const std::string& endpoint, int events) {
    if (zmq_socket_monitor(socket, endpoint.c_str(), events) != 0) return nullptr;
    void* const monitor = zmq_socket(context, ZMQ_PAIR);
    if (monitor == nullptr) return nullptr;
    set_option(monitor, ZMQ_RCVHWM, 0);  // a full queue would block the I/O thread
    set_option(monitor, ZMQ_LINGER, 0);
    if (zmq_connect(monitor, endpoint.c_str()) == 0) return monitor;
    zmq_close(monitor);
    return nullptr;
}

std::optional<SocketEvent> next_event(void* monitor) {
    constexpr std::size_t kKindBytes = 2, kValueBytes = 4;
    std::optional<SocketEvent> event;
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    if (receive_frame(monitor, &frame)) {
        event.emplace();
        if (zmq_msg_size(&frame) >= kKindBytes + kValueBytes) {
            const auto* bytes = static_cast<const std::byte*>(zmq_msg_data(&frame));
            std::memcpy(&event->kind, bytes, kKindBytes);
            std::memcpy(&event->value, bytes + kKindBytes, kValueBytes);
        }
        if (zmq_msg_more(&frame)) drop_rest(monitor);
    }
    zmq_msg_close(&frame);
    return event;
}

void close_with_monitor(void* socket, void* monitor) {
    // The events end before their reader goes: without one, libzmq's thread would wait in sending the next event (a client that leaves
    // just now), and hold the lock that ending them needs.
    if (socket != nullptr) zmq_socket_monitor(socket, nullptr, 0);
    if (monitor != nullptr) zmq_close(monitor);
    if (socket != nullptr) zmq_close(socket);
}

Received receive_message(void* socket, zmq_msg_t* sender, ZmqInbound& message) {
    if (!receive_frame(socket, sender)) return Received::nothing;
    message.clear();
    bool more = zmq_msg_more(sender) != 0;
    while (more && message.frames() < limits::kMaxFramesPerMessage) {
        zmq_msg_t* const slot = message.next_slot();
        if (!receive_frame(socket, slot)) return Received::nothing;
        more = zmq_msg_more(slot) != 0;
        message.accept();
    }
    if (!more) return Received::message;
    drop_rest(socket);
    return Received::too_many_frames;
}

bool send_message(void* socket, Buffer header, bool share_header, std::vector<SharedBytes> body, const std::shared_ptr<void>& receipt,
                  int flags) {
    zmq_msg_t frame;
    bool made = share_header ? init_shared_message(frame, SharedBytes::take(std::move(header)), receipt) : init_copied_message(frame, header);
    for (std::size_t next = 0;; ++next) {
        if (!made) zmq_msg_init(&frame);  // out of memory: an empty frame keeps the message's shape
        const bool is_last = next == body.size();
        if (zmq_msg_send(&frame, socket, flags | (is_last ? 0 : ZMQ_SNDMORE)) < 0) {
            zmq_msg_close(&frame);
            return false;
        }
        if (is_last) return true;
        made = init_shared_message(frame, std::move(body[next]), receipt);
    }
}

}  // namespace sedge::node
