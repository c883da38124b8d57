#include "node/io/zmq/gate/gate_dialer.h"

#include <fcntl.h>

#include <algorithm>
#include <asio/ip/tcp.hpp>
#include <charconv>
#include <utility>

namespace sedge::node {
namespace {

constexpr std::chrono::milliseconds kMinDialBackoff{50}, kMaxDialBackoff{1'000};

}  // namespace

std::optional<GateDialer::Address> GateDialer::parse(std::string_view endpoint) {
    constexpr std::string_view kScheme = "tcp://";
    if (!endpoint.starts_with(kScheme)) return std::nullopt;
    endpoint.remove_prefix(kScheme.size());
    const std::size_t colon = endpoint.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view host = endpoint.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    std::uint16_t port = 0;
    const char* const end = endpoint.data() + endpoint.size();
    if (std::from_chars(endpoint.data() + colon + 1, end, port).ptr != end || port == 0) return std::nullopt;
    asio::error_code error;
    const asio::ip::address address = asio::ip::make_address(std::string(host), error);
    if (error) return std::nullopt;
    return Address(asio::ip::tcp::endpoint(address, port));
}

GateDialer::GateDialer(asio::io_context& context, std::unique_ptr<InnerListener> listener, const Address& address)
    : listener_(std::move(listener)), address_(address), outer_(context), inner_(context), backoff_timer_(context) {}

void GateDialer::start(Handler handler) {
    handler_ = std::move(handler);
    listener_->start([this](StreamSocket inner) { dial(std::move(inner)); });
}

void GateDialer::close() {
    ++attempt_;
    listener_.reset();
    backoff_timer_.cancel();
    asio::error_code ignored;
    outer_.close(ignored);
    inner_.close(ignored);
}

// An attempt that is still under way has run into libzmq's handshake time-out, so the new one replaces it.
void GateDialer::dial(StreamSocket inner) {
    ++attempt_;
    asio::error_code ignored;
    outer_.close(ignored);
    inner_.close(ignored);
    inner_ = std::move(inner);
    backoff_timer_.expires_after(backoff_);
    backoff_timer_.async_wait([self = shared_from_this(), attempt = attempt_](asio::error_code) {
        if (attempt == self->attempt_) self->connect();
    });
}

void GateDialer::connect() {
    asio::error_code open_error;
    outer_.open(address_.protocol(), open_error);
    if (open_error) return on_connect(open_error);
    ::fcntl(outer_.native_handle(), F_SETFD, FD_CLOEXEC);
    outer_.async_connect(address_, [self = shared_from_this(), attempt = attempt_](asio::error_code error) {
        if (attempt == self->attempt_) self->on_connect(error);
    });
}

// libzmq has no input on the inner socket yet, so closing it is safe.
void GateDialer::on_connect(asio::error_code error) {
    if (!error) {
        backoff_ = {};
        return handler_(std::move(outer_), std::move(inner_));
    }
    backoff_ = std::clamp(2 * backoff_, kMinDialBackoff, kMaxDialBackoff);
    outer_.close(error);
    inner_.close(error);
}

}  // namespace sedge::node
