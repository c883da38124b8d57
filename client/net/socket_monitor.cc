#include "client/net/socket_monitor.h"

#include <atomic>
#include <cstring>
#include <string>

namespace sedge {

SocketMonitor::SocketMonitor(zmq::context_t& context, zmq::socket_t& watched, int events)
    : watched_(watched.handle()), events_(context, zmq::socket_type::pair) {
    static std::atomic<std::uint64_t> next_endpoint{0};
    const std::string endpoint = "inproc://sedge-link-" + std::to_string(next_endpoint++);
    events_.set(zmq::sockopt::linger, 0);
    if (zmq_socket_monitor(watched_, endpoint.c_str(), events) != 0) throw zmq::error_t();
    events_.connect(endpoint);
}

// libzmq's I/O thread sends events with a blocking send. An event after `events_` has closed, such as the end of an
// unanswered connection attempt, would block that thread for good, and with it every other socket of the context.
SocketMonitor::~SocketMonitor() { zmq_socket_monitor(watched_, nullptr, 0); }

std::optional<SocketMonitor::Event> SocketMonitor::next() {
    zmq::message_t frame;
    if (!events_.recv(frame, zmq::recv_flags::dontwait)) return std::nullopt;
    Event event;
    if (frame.size() >= sizeof event.kind + sizeof event.value) {
        std::memcpy(&event.kind, frame.data(), sizeof event.kind);
        std::memcpy(&event.value, frame.data<char>() + sizeof event.kind, sizeof event.value);
    }
    if (frame.more()) (void)events_.recv(frame, zmq::recv_flags::dontwait);  // the endpoint
    return event;
}

}  // namespace sedge
