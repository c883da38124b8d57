#include "node/io/zmq/incoming_connections.h"

#include <string_view>
#include <utility>

#include "node/io/net/listener.h"
#include "node/io/os/log.h"
#include "node/io/os/wall_clock.h"
#include "node/io/zmq/zmq_hooks.h"
#include "node/io/zmq/zmq_socket.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kLogCutsEveryMs = 10'000;
constexpr std::uint64_t kReportedAtOnceBytes = 256u << 10;

}  // namespace

IncomingConnections::IncomingConnections(std::size_t max_connections, ReceiveBudget::Limits received)
    : max_connections_(max_connections), budget_(std::make_shared<ReceiveBudget>(received)) {}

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

// Many come from one sender in a row. The budget has a lock and libzmq looks a descriptor up by name, so both are asked once for many.
void IncomingConnections::on_taken(zmq_msg_t* identity, const ZmqInbound& message) {
    const std::string_view sender(static_cast<const char*>(zmq_msg_data(identity)), zmq_msg_size(identity));
    if (sender != last_sender_) {
        report_taken();
        last_sender_ = sender;
        last_fd_ = message.source_fd();
    }
    unreported_bytes_ += message.total_bytes() + message.frames() * ZmtpMeter::kFrameCostBytes;
    if (unreported_bytes_ >= kReportedAtOnceBytes) report_taken();
}

void IncomingConnections::report_taken() { budget_->on_taken(last_fd_, std::exchange(unreported_bytes_, 0)); }

void IncomingConnections::on_drained() {
    unreported_bytes_ = 0;
    budget_->on_drained();
}

void IncomingConnections::log_cuts() {
    const std::uint64_t cuts = budget_->connections_cut_off() - logged_cuts_;
    if (cuts == 0 || coarse_monotonic_ms() < next_log_ms_) return;
    logged_cuts_ += cuts;
    next_log_ms_ = coarse_monotonic_ms() + kLogCutsEveryMs;
    log_warning("hung_up", {{"connections", cuts}, {"port", local_port(listen_fd_)},
                            {"reason", "they do not speak the protocol, a message is too large, or too many large ones are on their way at once"}});
}

IncomingConnections::Statistics IncomingConnections::statistics() const {
    Statistics now = counts_;
    now.open = connections_.size();
    now.cut_off = budget_->connections_cut_off();
    return now;
}

}  // namespace sedge::node
