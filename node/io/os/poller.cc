#include "node/io/os/poller.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <system_error>
#include <utility>

namespace sedge::node {

Poller::Watch::Watch(Poller& poller, int fd, std::function<void()> on_ready, Wait wait)
    : poller_fd_(poller.fd()), fd_(fd), on_ready_(std::move(on_ready)) {
    epoll_event event{wait == Wait::readable ? EPOLLIN : EPOLLOUT, {.ptr = this}};
    if (::epoll_ctl(poller_fd_, EPOLL_CTL_ADD, fd_, &event) != 0) {
        throw std::system_error(errno, std::generic_category(), "epoll_ctl");
    }
}

Poller::Watch::~Watch() { ::epoll_ctl(poller_fd_, EPOLL_CTL_DEL, fd_, nullptr); }

Poller::Poller() : fd_(::epoll_create1(EPOLL_CLOEXEC)) {
    if (!fd_.is_open()) throw std::system_error(errno, std::generic_category(), "epoll_create1");
}

bool Poller::dispatch() const {
    constexpr int kMaxEvents = 128;
    std::array<epoll_event, kMaxEvents> events{};
    const int ready = ::epoll_wait(fd(), events.data(), kMaxEvents, 0);
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(ready, 0)))) {
        static_cast<const Watch*>(event.data.ptr)->on_ready_();
    }
    return ready >= 0 && ready < kMaxEvents;
}

}  // namespace sedge::node
