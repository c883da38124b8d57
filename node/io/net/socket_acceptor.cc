#include "node/io/net/socket_acceptor.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "node/io/net/listener.h"

namespace sedge::node {
namespace {

// Without a free descriptor the listener stays readable, so the acceptor would spin.
constexpr std::chrono::milliseconds kAcceptRetryDelay{100};

}  // namespace

SocketAcceptor::SocketAcceptor(asio::io_context& context, int listening_fd)
    : context_(context), listener_(context, listening_fd), retry_(context) {}

void SocketAcceptor::start(Handler handler) {
    handler_ = std::move(handler);
    wait();
}

void SocketAcceptor::set_paused(bool paused) {
    if (std::exchange(is_paused_, paused) == paused || !listener_.is_open()) return;
    hold_connections(listener_.native_handle(), paused);
    wait();
}

void SocketAcceptor::close() {
    asio::error_code ignored;
    listener_.close(ignored);
    retry_.cancel();
}

void SocketAcceptor::wait() {
    if (is_paused_ || !listener_.is_open() || std::exchange(is_waiting_, true)) return;
    listener_.async_wait(asio::posix::descriptor_base::wait_read,
                         [self = shared_from_this()](asio::error_code) { self->accept(); });
}

// Asio's own accept cannot set SOCK_CLOEXEC, and would take one connection more after a pause.
void SocketAcceptor::accept() {
    is_waiting_ = false;
    if (is_paused_ || !listener_.is_open()) return;
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    const int fd = ::accept4(listener_.native_handle(), reinterpret_cast<sockaddr*>(&address), &size,
                             SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED) {
        is_waiting_ = true;
        retry_.expires_after(kAcceptRetryDelay);
        retry_.async_wait([self = shared_from_this()](asio::error_code) { self->accept(); });
        return;
    }
    if (fd >= 0) {
        // A connection that was established just as a pause began has inherited the filter, and would receive nothing.
        hold_connections(fd, false);
        StreamSocket socket(context_);
        asio::error_code error;
        socket.assign({address.ss_family, 0}, fd, error);
        if (error) {
            ::close(fd);
        } else {
            handler_(std::move(socket));
        }
    }
    wait();
}

}  // namespace sedge::node
