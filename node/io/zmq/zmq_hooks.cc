#include "node/io/zmq/zmq_hooks.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "node/io/os/allocator.h"
#include "node/io/os/busy_poll.h"
#include "node/io/zmq/epoll_guard.h"
#include "node/io/net/listener.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

// A connection that has to wait stays readable. After a round in which no other was read, the thread rests for so long.
constexpr int kRestMs = 1;
// Of frames that have begun. From the heap they take their whole size, sooner or later; mapped, only what has come of them.
constexpr std::uint64_t kMostAnnouncedInHeapBytes = 24u << 20;

// By listening descriptor, until a thread of libzmq begins to poll that.
std::mutex unclaimed_mutex;
std::map<int, std::shared_ptr<ReceiveBudget>> unclaimed_budgets;

// libzmq notices, and closes it. The other side hears of that at once: without SO_LINGER it could wait a minute for room in a queue that is gone.
void hang_up(int fd) {
    const linger at_once{1, 0};
    ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    ::shutdown(fd, SHUT_RDWR);
}

class BudgetedReads {
  public:
    void on_polled(int fd) {
        if (budget_ == nullptr) return claim(fd);
        budget_->on_opened(fd, local_port(fd) == port_ ? ReceiveBudget::Origin::accepted : ReceiveBudget::Origin::dialled);
    }

    void on_no_longer_polled(int fd) {
        if (budget_ == nullptr) return;
        budget_->on_closed(fd);
        choose_where_frames_go();
    }

    ssize_t receive(int fd, void* buffer, std::size_t size, int flags) {
        if (budget_ == nullptr) return ::recvfrom(fd, buffer, size, flags, nullptr, nullptr);
        const std::uint64_t now_ms = coarse_monotonic_ms();
        switch (budget_->before_read(fd, now_ms)) {
            case ReceiveBudget::Verdict::read: break;
            case ReceiveBudget::Verdict::read_little: size = std::min<std::size_t>(size, ReceiveBudget::kSmallBytes); break;
            case ReceiveBudget::Verdict::wait: has_held_ = true; return fail_with(EAGAIN);
            case ReceiveBudget::Verdict::cut_off: return fail_with(ECONNRESET);
        }
        has_read_ = true;
        const ssize_t got = ::recvfrom(fd, buffer, size, flags, nullptr, nullptr);
        if (got <= 0) return got;
        const auto cut_off = budget_->on_read(fd, {static_cast<std::byte*>(buffer), static_cast<std::size_t>(got)}, now_ms);
        for (const int each : cut_off) hang_up(each);
        choose_where_frames_go();
        return std::ranges::count(cut_off, fd) == 0 ? got : fail_with(ECONNRESET);
    }

    void before_wait() {
        if (has_held_ && !has_read_) ::poll(nullptr, 0, kRestMs);
        has_held_ = has_read_ = false;
    }

  private:
    void claim(int fd) {
        const std::lock_guard lock(unclaimed_mutex);
        const auto claimed = unclaimed_budgets.extract(fd);
        if (claimed.empty()) return;
        budget_ = claimed.mapped();
        port_ = local_port(fd);
    }

    void choose_where_frames_go() {
        if (budget_->announced_bytes() <= kMostAnnouncedInHeapBytes)
            mapped_.reset();
        else if (!mapped_)
            mapped_.emplace();
    }

    static ssize_t fail_with(int error) {
        errno = error;
        return -1;
    }

    std::shared_ptr<ReceiveBudget> budget_;
    std::optional<LargeBlocksMapped> mapped_;
    std::uint16_t port_ = 0;
    bool has_read_ = false, has_held_ = false;  // since the last wait
};

thread_local BudgetedReads reads_here;

}  // namespace

void read_within_budget(int listen_fd, std::shared_ptr<ReceiveBudget> budget) {
    const std::lock_guard lock(unclaimed_mutex);
    unclaimed_budgets[listen_fd] = std::move(budget);
}

}  // namespace sedge::node

extern "C" int epoll_ctl(int epoll, int operation, int fd, epoll_event* event) noexcept {
    using namespace sedge::node;
    if (operation == EPOLL_CTL_ADD) reads_here.on_polled(fd);
    if (operation == EPOLL_CTL_DEL) reads_here.on_no_longer_polled(fd);
    return guarded_epoll_ctl(epoll, operation, fd, event);
}

extern "C" int epoll_wait(int epoll, epoll_event* events, int most, int timeout_ms) {
    using namespace sedge::node;
    reads_here.before_wait();
    return shared_busy_poll().wait(timeout_ms, [&](int wait_ms) { return guarded_epoll_wait(epoll, events, most, wait_ms); });
}

extern "C" ssize_t recv(int fd, void* buffer, std::size_t size, int flags) { return sedge::node::reads_here.receive(fd, buffer, size, flags); }
