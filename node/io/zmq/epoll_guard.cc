#include "node/io/zmq/epoll_guard.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <unordered_map>

namespace sedge::node {
namespace {

struct Polled {
    int fd = -1;
    std::uint32_t events = 0;    // that libzmq wants to hear of
    bool is_set_aside = false;   // the kernel does not poll it: it is broken, and nobody wants to know
};

// By what epoll gives back for them. libzmq changes what a thread polls in that thread only; others may add to it, and those are no connections.
thread_local std::unordered_map<const void*, Polled> polled_here;

// A copy: in the kernel's packed structure a pointer may lie anywhere.
const void* key_of(const epoll_event& event) { return event.data.ptr; }

int kernel_epoll_ctl(int epoll, int operation, int fd, epoll_event* event) {
    return static_cast<int>(::syscall(SYS_epoll_ctl, epoll, operation, fd, event));
}

int change(int epoll, int fd, epoll_event& event, Polled& known) {
    known.events = event.events;
    if (!known.is_set_aside) return kernel_epoll_ctl(epoll, EPOLL_CTL_MOD, fd, &event);
    if (event.events == 0) return 0;
    known.is_set_aside = false;
    return kernel_epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
}

// Reading and writing find out by themselves.
void tell_as_readiness(int epoll, epoll_event& event) {
    const auto known = polled_here.find(key_of(event));
    if (known == polled_here.end()) return;
    event.events = known->second.events & (known->second.events & EPOLLIN ? EPOLLIN : EPOLLOUT);
    if (event.events != 0) return;
    known->second.is_set_aside = kernel_epoll_ctl(epoll, EPOLL_CTL_DEL, known->second.fd, &event) == 0;
}

}  // namespace

int guarded_epoll_ctl(int epoll, int operation, int fd, epoll_event* event) {
    if (event == nullptr) return kernel_epoll_ctl(epoll, operation, fd, event);
    const auto known = polled_here.find(key_of(*event));
    if (operation == EPOLL_CTL_MOD && known != polled_here.end()) return change(epoll, fd, *event, known->second);
    const bool is_gone = operation == EPOLL_CTL_DEL && known != polled_here.end() && known->second.is_set_aside;
    if (operation == EPOLL_CTL_ADD) polled_here[key_of(*event)] = {fd, event->events};
    if (operation == EPOLL_CTL_DEL && known != polled_here.end()) polled_here.erase(known);
    return is_gone ? 0 : kernel_epoll_ctl(epoll, operation, fd, event);
}

int guarded_epoll_wait(int epoll, epoll_event* events, int most, int timeout_ms) {
    const int found = ::epoll_pwait(epoll, events, most, timeout_ms, nullptr);
    for (int i = 0; i < found; ++i)
        if ((events[i].events & (EPOLLERR | EPOLLHUP)) != 0) tell_as_readiness(epoll, events[i]);
    return found;
}

}  // namespace sedge::node
