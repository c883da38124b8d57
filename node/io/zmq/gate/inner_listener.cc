#include "node/io/zmq/gate/inner_listener.h"

#include <sys/socket.h>
#include <unistd.h>

#include <asio/local/stream_protocol.hpp>
#include <utility>

#include "node/io/os/process.h"

namespace sedge::node {

std::unique_ptr<InnerListener> InnerListener::open(asio::io_context& context) {
    constexpr int kBacklog = 8;
    const std::string name = "sedge-" + std::to_string(random_bits());
    const asio::local::stream_protocol::endpoint address('\0' + name);
    const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return nullptr;
    if (::bind(fd, address.data(), static_cast<socklen_t>(address.size())) != 0 || ::listen(fd, kBacklog) != 0) {
        ::close(fd);
        return nullptr;
    }
    return std::make_unique<InnerListener>(std::make_shared<SocketAcceptor>(context, fd), "ipc://@" + name);
}

void InnerListener::start(SocketAcceptor::Handler handler) {
    acceptor_->start([handler = std::move(handler)](StreamSocket socket) {
        if (is_from_this_process(socket)) handler(std::move(socket));
    });
}

}  // namespace sedge::node
