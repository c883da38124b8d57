#include "node/io/zmq/gate_connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <chrono>
#include <limits>

namespace sedge::node {
namespace {

constexpr std::chrono::seconds kLastOutputTimeout{1};

}  // namespace

GateConnection::GateConnection(Owner& owner, ConnectionNumber number, StreamSocket outer, PumpGroup& pumps,
                               const GateOptions& options)
    : owner_(owner),
      number_(number),
      outer_(std::move(outer)),
      inner_(outer_.get_executor()),
      address_(remote_address(outer_)),
      input_(outer_, inner_, pumps, input_hooks()),
      output_(inner_, outer_, pumps, output_hooks()),
      close_timer_(outer_.get_executor()),
      output_frames_(
          {.frame_bytes = std::numeric_limits<std::uint32_t>::max(), .is_encrypted = options.limits.is_encrypted}) {
    output_.set_reads_ahead(options.max_unsent_bytes != 0);
    set_tcp_options(outer_, options.tcp);
}

BytePump::Hooks GateConnection::input_hooks() {
    BytePump::Hooks hooks;
    hooks.allowance = [this] { return owner_.allowance(number_); };
    hooks.inspect = [this](ByteView bytes) { return owner_.on_input(number_, bytes); };
    hooks.opaque_bytes = [this] { return owner_.opaque_input_bytes(number_); };
    hooks.count = [this](std::size_t size) { return owner_.on_opaque_input(number_, size); };
    hooks.ended = [this] {
        close_outer();
        owner_.on_input_ended(number_);
    };
    return hooks;
}

BytePump::Hooks GateConnection::output_hooks() {
    BytePump::Hooks hooks;
    hooks.inspect = [this](ByteView bytes) {
        output_frames_.scan(bytes);
        release_receipts();
        owner_.on_output();
        return true;
    };
    hooks.opaque_bytes = [this] { return output_frames_.opaque_bytes(); };
    hooks.count = [this](std::size_t size) {
        output_frames_.skip(size);
        release_receipts();
        return true;
    };
    hooks.ended = [this] { owner_.on_inner_closed(number_); };
    return hooks;
}

void GateConnection::attach(StreamSocket inner) {
    inner_ = std::move(inner);
    input_.start(weak_from_this());
    output_.start(weak_from_this());
}

// After an orderly close, a peer that is still sending could wait a minute before it notices.
void GateConnection::cut_off() {
    asio::error_code ignored;
    outer_.set_option(asio::socket_base::linger(true, 0), ignored);
    close_outer();
    input_.finish();
}

void GateConnection::close_outer() {
    asio::error_code ignored;
    outer_.close(ignored);
    output_.discard_output();
}

void GateConnection::shut_down_inner() {
    asio::error_code ignored;
    inner_.shutdown(asio::socket_base::shutdown_send, ignored);
}

void GateConnection::on_dropped() {
    if (!inner_.is_open()) return owner_.on_inner_closed(number_);
    close_timer_.expires_after(kLastOutputTimeout);
    close_timer_.async_wait([self = shared_from_this()](asio::error_code error) {
        if (!error && self->inner_.is_open()) self->owner_.on_inner_closed(self->number_);
    });
}

void GateConnection::close() {
    input_.stop();
    output_.stop();
    close_timer_.cancel();
    receipts_.clear();
    asio::error_code ignored;
    outer_.close(ignored);
    inner_.close(ignored);
}

void GateConnection::hold(std::uint64_t large_frames, std::shared_ptr<void> receipt) {
    receipts_.emplace_back(large_frames, std::move(receipt));
    release_receipts();
}

void GateConnection::release_receipts() {
    while (!receipts_.empty() && receipts_.front().first <= output_frames_.large_frames()) receipts_.pop_front();
}

bool GateConnection::is_input_consumed() {
    int unread_bytes = 0;
    return input_.backlog_bytes() == 0 && ::ioctl(inner_.native_handle(), SIOCOUTQ, &unread_bytes) == 0 &&
           unread_bytes == 0;
}

}  // namespace sedge::node
