// Pipes for splice(2), which moves bytes between sockets by reference. Network thread only.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <vector>

namespace sedge::node {

class Pipe {
  public:
    explicit Pipe(std::array<int, 2> fds) : fds_(fds) {}
    ~Pipe();
    Pipe(const Pipe&) = delete;
    Pipe& operator=(const Pipe&) = delete;

    // Neither call blocks. fill() returns how many bytes it took: 0 if none are waiting, and on any error.
    std::size_t fill(int socket_fd, std::size_t max_bytes);
    // False if the socket has failed.
    bool drain(int socket_fd);
    std::size_t size() const { return size_; }

  private:
    const std::array<int, 2> fds_;
    std::size_t size_ = 0;
};

// Lends a few pipes, so that connections need no descriptors of their own for them.
class PipePool {
  public:
    static constexpr std::size_t kMaxPipes = 8;
    static constexpr std::size_t kPipeBytes = 512u << 10;

    // An empty pipe, or nullptr if all are in use.
    std::unique_ptr<Pipe> borrow();
    // Discards what the pipe still holds.
    void give_back(std::unique_ptr<Pipe> pipe);

  private:
    std::vector<std::unique_ptr<Pipe>> idle_;
    std::size_t borrowed_ = 0;
};

}  // namespace sedge::node
