#include "node/io/net/ready_set.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace sedge::node {

ReadySet::ReadySet(asio::io_context& context) : epoll_(context, ::epoll_create1(EPOLL_CLOEXEC)) {}

void ReadySet::start(Handler handler) {
    handler_ = std::move(handler);
    wait();
}

void ReadySet::close() {
    asio::error_code ignored;
    epoll_.close(ignored);
}

bool ReadySet::change(int fd, std::uint64_t key, Interest before, Interest wanted) {
    if (before == wanted) return true;
    epoll_event event{(wanted.input ? EPOLLIN : 0U) | (wanted.output ? EPOLLOUT : 0U), {.u64 = key}};
    const int operation = before == Interest{} ? EPOLL_CTL_ADD : wanted == Interest{} ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
    return ::epoll_ctl(epoll_.native_handle(), operation, fd, &event) == 0;
}

void ReadySet::wait() {
    epoll_.async_wait(asio::posix::descriptor_base::wait_read,
                      [self = shared_from_this()](asio::error_code) { self->dispatch(); });
}

void ReadySet::dispatch() {
    // The thread's other work runs between two groups, so the disk stores one group's messages while the next is read.
    constexpr int kMaxEvents = 32;
    if (!epoll_.is_open()) return;
    std::array<epoll_event, kMaxEvents> events{};
    const int count = ::epoll_wait(epoll_.native_handle(), events.data(), kMaxEvents, 0);
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(count, 0)))) {
        const auto has = [&event](std::uint32_t bit) { return (event.events & (bit | EPOLLERR | EPOLLHUP)) != 0; };
        handler_(event.data.u64, {has(EPOLLIN), has(EPOLLOUT)});
    }
    wait();
}

}  // namespace sedge::node
