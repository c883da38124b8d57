#include "node/io/incoming_connections.h"

#include <sys/socket.h>

#include <string_view>

#include "node/io/listener.h"
#include "node/io/log.h"
#include "node/io/wall_clock.h"
#include "node/io/zmq_hooks.h"
#include "node/io/zmq_socket.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kLogCutsEveryMs = 10'000;

// A client may claim any identity. A huge one would be kept with each of its requests; and of those that begin with a zero, zmq gives five bytes to
// whoever claims none, while the broker knows requests from other nodes by longer ones.
bool is_allowed(std::string_view identity) {
    constexpr std::size_t kMostBytes = 255;  // as libzmq's own clients know it
    constexpr std::size_t kGivenBytes = 5;
    return identity.size() <= kMostBytes && (identity.size() == kGivenBytes || !identity.starts_with('\0'));
}

// libzmq notices, and closes it. The other side hears of that at once: without SO_LINGER it could wait a minute for room in a queue that is gone.
bool hang_up(int fd) {
    const linger at_once{1, 0};
    ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    return ::shutdown(fd, SHUT_RDWR) == 0;
}

}  // namespace

IncomingConnections::IncomingConnections(std::size_t max_connections, ReceiveBudget::Limits received)
    : max_connections_(max_connections), budget_(std::make_shared<ReceiveBudget>(received, hang_up)) {}

void IncomingConnections::begin(void* monitor, int listen_fd) {
    monitor_ = monitor;
    listen_fd_ = listen_fd;
    read_within_budget(listen_fd, budget_);
}

void IncomingConnections::watch() {
    while (const auto event = next_event(monitor_)) {
        if (event->kind == ZMQ_EVENT_ACCEPTED) {
            connections_.insert(event->value);
            ++counts_.accepted;
        } else if (event->kind == ZMQ_EVENT_DISCONNECTED) {
            connections_.erase(event->value);
        } else if (event->kind != ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
            ++counts_.handshakes_failed;
        }
    }
    const bool is_full = connections_.size() >= max_connections_;
    if (is_full != counts_.is_holding && hold_connections(listen_fd_, is_full)) counts_.is_holding = is_full;
    log_cuts();
}

bool IncomingConnections::admit(zmq_msg_t* identity, const ZmqInbound& message) {
    const std::string_view sender(static_cast<const char*>(zmq_msg_data(identity)), zmq_msg_size(identity));
    if (is_allowed(sender)) return true;
    if (hang_up(message.source_fd())) ++counts_.cut_off;
    return false;
}

void IncomingConnections::log_cuts() {
    const std::uint64_t cuts = budget_->cut_off() - logged_cuts_;
    if (cuts == 0 || coarse_monotonic_ms() < next_log_ms_) return;
    logged_cuts_ += cuts;
    next_log_ms_ = coarse_monotonic_ms() + kLogCutsEveryMs;
    log_warning("hung_up", {{"connections", cuts}, {"port", local_port(listen_fd_)},
                            {"reason", "they do not speak ZeroMQ, or their messages are too large or do not end"}});
}

IncomingConnections::Statistics IncomingConnections::statistics() const {
    Statistics now = counts_;
    now.open = connections_.size();
    now.cut_off += budget_->cut_off();
    return now;
}

}  // namespace sedge::node
