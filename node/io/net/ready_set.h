// Watches many thousands of sockets through one descriptor of an Asio thread (epoll, level-triggered). It takes no
// memory for a socket, and reports all ready sockets in one call, so that their requests can share a batch.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cstdint>
#include <functional>
#include <memory>

namespace sedge::node {

// Must be owned by a shared_ptr. Only on the thread of its context.
class ReadySet : public std::enable_shared_from_this<ReadySet> {
  public:
    struct Interest {
        bool input = false;
        bool output = false;

        bool operator==(const Interest&) const = default;
    };
    // An error or a hang-up counts as both. The socket may have been closed by an earlier call of the same round.
    using Handler = std::function<void(std::uint64_t key, Interest ready)>;

    // Throws std::system_error.
    explicit ReadySet(asio::io_context& context);

    void start(Handler handler);
    // The handler is not called again.
    void close();
    // A socket without interest is not watched; nor is a closed one. False if the kernel lacks the memory.
    bool change(int fd, std::uint64_t key, Interest before, Interest wanted);

  private:
    void wait();
    void dispatch();

    asio::posix::stream_descriptor epoll_;
    Handler handler_;
};

}  // namespace sedge::node
