// Accepts connections from a listening TCP or unix socket. Network thread only, except for the constructor.
#pragma once

#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>

#include "node/io/net/stream_socket.h"

namespace sedge::node {

// Must be owned by a shared_ptr, and lives until close() at least.
class SocketAcceptor : public std::enable_shared_from_this<SocketAcceptor> {
  public:
    using Handler = std::function<void(StreamSocket)>;

    // Takes ownership of `listening_fd`, which must be non-blocking.
    SocketAcceptor(asio::io_context& context, int listening_fd);

    // The handler gets non-blocking sockets, and may call any method of the acceptor.
    void start(Handler handler);
    // While paused, new clients wait: the kernel drops their SYNs, and they retry.
    void set_paused(bool paused);
    // The handler is not called again.
    void close();

  private:
    void wait();
    void accept();

    asio::io_context& context_;
    asio::posix::stream_descriptor listener_;
    asio::steady_timer retry_;
    Handler handler_;
    bool is_paused_ = false;
    bool is_waiting_ = false;
};

}  // namespace sedge::node
