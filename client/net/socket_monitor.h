// The connection events of a zmq socket. Internal to libsedge; used on the connection's thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <zmq.hpp>

namespace sedge {

// Must be destroyed before the socket that it watches.
class SocketMonitor {
  public:
    struct Event {
        std::uint16_t kind = 0;   // ZMQ_EVENT_*
        std::uint32_t value = 0;  // see zmq_socket_monitor(3)
    };

    // `events` is a mask of ZMQ_EVENT_*. Throws zmq::error_t.
    SocketMonitor(zmq::context_t& context, zmq::socket_t& watched, int events);
    ~SocketMonitor();
    SocketMonitor(const SocketMonitor&) = delete;
    SocketMonitor& operator=(const SocketMonitor&) = delete;

    // Does not wait.
    std::optional<Event> next();
    // Readable while next() has an event.
    void* socket() { return events_.handle(); }

  private:
    void* watched_;
    zmq::socket_t events_;
};

}  // namespace sedge
