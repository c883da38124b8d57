#include "node/io/zmq/gated_socket.h"

#include <cerrno>
#include <cstring>

#include "node/io/os/process.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {
namespace {

GateOptions gate_options_of(const GatedSocketOptions& options) {
    GateOptions gate = options.gate;
    gate.security = options.security;
    gate.greeting_timeout_ms = options.handshake_timeout_ms;
    return gate;
}

}  // namespace

GatedSocket::GatedSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                         const GatedSocketOptions& options, int monitored_events)
    : gate_(network, gate_options_of(options)),
      socket_(context, type),
      monitor_(context, zmq::socket_type::pair),
      linger_(options.linger_ms) {
    socket_.set(zmq::sockopt::linger, options.linger_ms);
    socket_.set(zmq::sockopt::sndhwm, options.send_queue_messages);
    // The gate bounds the input. libzmq 4.3 can abort on a connection whose queue has reached a high-water mark.
    socket_.set(zmq::sockopt::rcvhwm, 0);
    socket_.set(zmq::sockopt::handshake_ivl, options.handshake_timeout_ms);
    fd_ = socket_.get(zmq::sockopt::fd);

    // zmq::monitor_t has no descriptor to poll.
    monitor_.set(zmq::sockopt::linger, 0);
    monitor_.set(zmq::sockopt::rcvhwm, 0);  // a full queue would block libzmq's I/O thread
    monitor_fd_ = monitor_.get(zmq::sockopt::fd);
    const std::string endpoint = "inproc://sedge-monitor-" + std::to_string(random_bits());
    if (zmq_socket_monitor(socket_.handle(), endpoint.c_str(), monitored_events) != 0) throw zmq::error_t();
    monitor_.connect(endpoint);
    next_event();  // arms the monitor's descriptor
}

GatedSocket::~GatedSocket() {
    close();
    gate_.flush(linger_until_);
}

void GatedSocket::close() {
    if (!socket_) return;
    // libzmq's I/O thread would block forever in sending an event to a monitor that is closed.
    zmq_socket_monitor(socket_.handle(), nullptr, 0);
    monitor_.close();
    socket_.close();
    linger_until_ = std::chrono::steady_clock::now() + linger_;
}

void GatedSocket::abandon() {
    linger_ = {};
    socket_.set(zmq::sockopt::linger, 0);
    close();
}

void GatedSocket::forget_endpoint(const std::string& endpoint) {
    // After an orderly close, libzmq may have removed the endpoint already.
    while (zmq_disconnect(socket_.handle(), endpoint.c_str()) != 0 && zmq_errno() == EINTR) {
    }
}

bool GatedSocket::has_input() { return (socket_.get(zmq::sockopt::events) & ZMQ_POLLIN) != 0; }

std::optional<GatedSocket::Event> GatedSocket::next_event() {
    zmq::message_t header;
    zmq::message_t endpoint;
    if (!receive_frame(monitor_, header) || !receive_frame(monitor_, endpoint)) return std::nullopt;
    std::uint16_t kind = 0;
    std::int32_t value = 0;
    std::memcpy(&kind, header.data(), sizeof kind);
    std::memcpy(&value, header.data<char>() + sizeof kind, sizeof value);
    return Event{kind, value, endpoint.to_string()};
}

}  // namespace sedge::node
