// A listening TCP socket, made by us so that a taken port is one clear line, and so that new connections can be held off.
#pragma once

#include <optional>
#include <string>

#include "node/io/config/config_values.h"
#include "schema/status.h"

namespace sedge::node {

class Listener {
  public:
    // Host "*" means every address, IPv4 and IPv6. invalid_config with one line that says what to do if it cannot be had.
    static Result<Listener> open(const HostPort& address, int backlog);
    // The port of `bound` on 127.0.0.1. nullopt if `bound` is a wildcard or loopback, or if the port is taken, which is logged.
    static std::optional<Listener> open_loopback(const HostPort& bound, int backlog);
    Listener(Listener&& other) noexcept;
    Listener& operator=(Listener&&) = delete;
    ~Listener();

    int fd() const { return fd_; }
    const HostPort& address() const { return address_; }  // with the real port if 0 was asked for
    // Hands the descriptor to another owner, who closes it.
    int release();

  private:
    friend class SocketFile;
    Listener(int fd, HostPort address) : fd_(fd), address_(std::move(address)) {}
    int fd_ = -1;
    HostPort address_;
};

// Of a TCP socket; 0 of what is no socket.
std::uint16_t local_port(int fd);

// While `held`, the kernel ignores whoever knocks at listening socket `fd`; they knock again by themselves. Connections that
// exist are left alone: unbinding the socket would close them all.
bool hold_connections(int fd, bool held);

// Whether only this machine can reach a listener on `host`, a name or an address. May block on a name.
bool is_loopback(const std::string& host);

}  // namespace sedge::node
