// A cppzmq socket with its gate and its monitor: what ListeningSocket and DialingSocket share. Event loop only.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <zmq.hpp>

#include "node/io/config/socket_security.h"
#include "node/io/zmq/gate/gate.h"

namespace sedge::node {

struct GatedSocketOptions {
    GateOptions gate;             // its `security` and `greeting_timeout_ms` are set from the fields below
    int send_queue_messages = 0;  // 0: no limit
    int handshake_timeout_ms = 5'000;
    int linger_ms = 0;  // how long queued messages may take to leave when the socket is closed
    SocketSecurity security;
    std::optional<CurveKey> server_key;  // for a DialingSocket with keys; by default its own public key
};

class GatedSocket {
  public:
    GatedSocket(const GatedSocket&) = delete;
    GatedSocket& operator=(const GatedSocket&) = delete;

    // For sending and for further options. Never bind or connect it.
    zmq::socket_t& socket() { return socket_; }

    // libzmq's descriptor reports only changes. Call has_input() before sleeping on it.
    int fd() const { return fd_; }
    bool has_input();
    // Readable when a connection has come or gone.
    std::array<int, 2> event_fds() const { return {gate_.fd(), monitor_fd_}; }
    // The only one of them that a dialing socket needs if it never receives.
    int monitor_fd() const { return monitor_fd_; }

    // Starts the linger period, for which the destructor waits. No other method may be called afterwards.
    void close();
    // Closes the socket and drops what is queued.
    void abandon();

  protected:
    struct Event {
        int kind = 0;   // ZMQ_EVENT_*
        int value = 0;  // for most kinds, libzmq's descriptor of the connection
        std::string endpoint;
    };

    // Throws zmq::error_t or std::system_error if the process is out of descriptors.
    GatedSocket(NetworkThread& network, zmq::context_t& context, zmq::socket_type type,
                const GatedSocketOptions& options, int monitored_events);
    ~GatedSocket();

    Gate& gate() { return gate_; }
    const Gate& gate() const { return gate_; }
    std::optional<Event> next_event();
    // Removes a connection from the zmq socket, with its queues.
    void forget_endpoint(const std::string& endpoint);

  private:
    Gate gate_;
    zmq::socket_t socket_;
    zmq::socket_t monitor_;
    int fd_ = -1;
    int monitor_fd_ = -1;
    std::chrono::milliseconds linger_;
    std::chrono::steady_clock::time_point linger_until_;
};

}  // namespace sedge::node
