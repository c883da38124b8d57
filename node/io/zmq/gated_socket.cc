#include "node/io/zmq/gated_socket.h"

#include <cstring>

#include "node/io/os/process.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {
namespace {

GateOptions gate_options_of(const GatedSocketOptions& options) {
    GateOptions gate = options.gate;
    gate.limits.is_encrypted = options.curve.has_value();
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
    if (options.curve) socket_.set(zmq::sockopt::curve_secretkey, options.curve->secret_key);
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
