// The unix socket through which libzmq reaches a gate. Network thread only, except for open().
//
// The socket has a random name in Linux's abstract namespace, so it needs no directory and leaves nothing behind after
// a crash. Abstract sockets have no permissions; the listener therefore accepts only connections of this process.
#pragma once

#include <memory>
#include <string>

#include "node/io/net/socket_acceptor.h"

namespace sedge::node {

class InnerListener {
  public:
    // nullptr if the system has no socket to spare.
    static std::unique_ptr<InnerListener> open(asio::io_context& context);
    InnerListener(std::shared_ptr<SocketAcceptor> acceptor, std::string endpoint)
        : acceptor_(std::move(acceptor)), endpoint_(std::move(endpoint)) {}
    ~InnerListener() { acceptor_->close(); }
    InnerListener(const InnerListener&) = delete;
    InnerListener& operator=(const InnerListener&) = delete;

    // For zmq_connect(): "ipc://@sedge-...".
    const std::string& endpoint() const { return endpoint_; }
    // The handler may destroy the listener.
    void start(SocketAcceptor::Handler handler);

  private:
    const std::shared_ptr<SocketAcceptor> acceptor_;
    const std::string endpoint_;
};

}  // namespace sedge::node
