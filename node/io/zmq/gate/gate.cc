#include "node/io/zmq/gate/gate.h"

#include <sys/socket.h>
#include <unistd.h>

#include <utility>

#include "node/io/zmq/gate/gate_port.h"

namespace sedge::node {
namespace {

// Consecutive messages of one connection are credited together, which saves locks and wake-ups.
constexpr std::uint64_t kCreditBatchCost = 1u << 20;
// libzmq serves its connections in turn, but notices one that has become active only after 100 frames.
constexpr std::size_t kActivationLagMessages = 128;

}  // namespace

Gate::Gate(NetworkThread& network, const GateOptions& options)
    : network_(network),
      messages_per_round_(2 * options.max_connections + kActivationLagMessages),
      mailbox_(std::make_shared<GateMailbox>()),
      port_(std::make_shared<GatePort>(network, options, mailbox_)) {}

Gate::~Gate() {
    network_.post([port = std::move(port_)] { port->close(); });
}

void Gate::listen(Listener listener) {
    network_.post([port = port_, acceptor = std::make_shared<SocketAcceptor>(network_.context(), listener.release())] {
        port->listen(acceptor);
    });
}

std::optional<std::string> Gate::dial(std::string_view endpoint) {
    const auto address = GateDialer::parse(endpoint);
    auto listener = address ? InnerListener::open(network_.context()) : nullptr;
    if (!address || !listener) return std::nullopt;
    std::string inner_endpoint = listener->endpoint();
    auto dialer = std::make_shared<GateDialer>(network_.context(), std::move(listener), *address);
    network_.post([port = port_, dialer = std::move(dialer)] { port->dial(dialer); });
    return inner_endpoint;
}

void Gate::delay_dial(std::chrono::milliseconds delay) {
    network_.post([port = port_, delay] { port->delay_dial(delay); });
}

void Gate::adopt(int fd) {
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    ::getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size);
    const auto outer = std::make_shared<StreamSocket>(network_.context());
    asio::error_code error;
    outer->assign({family, 0}, fd, error);
    if (error) return static_cast<void>(::close(fd));
    network_.post([port = port_, outer] { port->adopt(std::move(*outer)); });
}

void Gate::end_output() {
    network_.post([port = port_] { port->end_output(); });
}

void Gate::cork_output() {
    network_.call([this] { port_->cork_output(); });
}

void Gate::find_silent(bool cuts_off) {
    network_.post([port = port_, cuts_off] { port->find_silent(cuts_off); });
}

void Gate::stop_listening() {
    network_.call([this] { port_->stop_listening(); });
}

void Gate::on_taken(ConnectionNumber connection, std::uint64_t bytes, std::uint64_t frames, bool is_encrypted) {
    if (connection != unreported_.connection) report_credit();
    unreported_.connection = connection;
    unreported_.cost += message_cost(bytes + (is_encrypted ? frames * kCurveOverheadBytes : 0), frames);
    if (unreported_.cost >= kCreditBatchCost) report_credit();
    if (++messages_in_round_ >= messages_per_round_) end_round();
}

void Gate::report_credit() {
    if (unreported_.cost == 0) return;
    if (mailbox_->add_credit(unreported_)) network_.post([port = port_] { port->settle(); });
    unreported_.cost = 0;
}

void Gate::end_round() {
    report_credit();
    messages_in_round_ = 0;
    mailbox_->end_round();
}

void Gate::cut_off(ConnectionNumber connection, std::string_view reason) {
    network_.post([port = port_, connection, reason] { port->cut_off(connection, reason); });
}

void Gate::cut_off_if_not_reading(ConnectionNumber connection) {
    network_.post([port = port_, connection] { port->cut_off_if_not_reading(connection); });
}

void Gate::expect_silence(ConnectionNumber connection, std::uint32_t silence_ms) {
    network_.post([port = port_, connection, silence_ms] { port->expect_silence(connection, silence_ms); });
}

void Gate::hang_up(ConnectionNumber connection) {
    network_.post([port = port_, connection] { port->hang_up(connection); });
}

void Gate::exempt(ConnectionNumber connection) {
    network_.post([port = port_, connection] { port->exempt(connection); });
}

void Gate::on_lookalike_sent(ConnectionNumber connection) {
    network_.post([port = port_, connection] { port->on_lookalike_sent(connection); });
}

void Gate::on_subscriptions(ConnectionNumber connection, std::uint64_t frames) {
    network_.post([port = port_, connection, frames] { port->on_subscriptions(connection, frames); });
}

void Gate::throttle(ConnectionNumber connection, UserThrottles throttles) {
    network_.post(
        [port = port_, connection, throttles = std::move(throttles)] { port->throttle(connection, throttles); });
}

void Gate::on_dropped(ConnectionNumber connection) {
    network_.post([port = port_, connection] { port->on_dropped(connection); });
}

void Gate::hold(ConnectionNumber connection, std::uint64_t large_frames, std::shared_ptr<void> receipt) {
    network_.post([port = port_, connection, large_frames, receipt = std::move(receipt)] {
        port->hold(connection, large_frames, receipt);
    });
}

}  // namespace sedge::node
