#include "node/io/net/pipe_pool.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace sedge::node {

Pipe::~Pipe() {
    for (const int fd : fds_) ::close(fd);
}

std::size_t Pipe::fill(int socket_fd, std::size_t max_bytes) {
    const ssize_t moved = ::splice(socket_fd, nullptr, fds_[1], nullptr, max_bytes, SPLICE_F_NONBLOCK);
    if (moved <= 0) return 0;
    size_ += static_cast<std::size_t>(moved);
    return static_cast<std::size_t>(moved);
}

bool Pipe::drain(int socket_fd) {
    const ssize_t moved = ::splice(fds_[0], nullptr, socket_fd, nullptr, size_, SPLICE_F_NONBLOCK);
    if (moved < 0) return errno == EAGAIN || errno == EINTR;
    size_ -= static_cast<std::size_t>(moved);
    return true;
}

std::unique_ptr<Pipe> PipePool::borrow() {
    if (idle_.empty()) {
        std::array<int, 2> fds{};
        if (borrowed_ == kMaxPipes || ::pipe2(fds.data(), O_CLOEXEC | O_NONBLOCK) != 0) return nullptr;
        ::fcntl(fds[0], F_SETPIPE_SZ, static_cast<int>(kPipeBytes));  // a smaller pipe works, too
        idle_.push_back(std::make_unique<Pipe>(fds));
    }
    ++borrowed_;
    std::unique_ptr<Pipe> pipe = std::move(idle_.back());
    idle_.pop_back();
    return pipe;
}

void PipePool::give_back(std::unique_ptr<Pipe> pipe) {
    --borrowed_;
    if (pipe->size() == 0) idle_.push_back(std::move(pipe));
}

}  // namespace sedge::node
