// Opens a TCP connection to one address each time that libzmq connects to an inner listener. libzmq reconnects to the
// listener by itself after a connection has broken. Network thread only, except for the constructor.
#pragma once

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "node/io/zmq/gate/inner_listener.h"

namespace sedge::node {

// Must be owned by a shared_ptr.
class GateDialer : public std::enable_shared_from_this<GateDialer> {
  public:
    using Address = asio::generic::stream_protocol::endpoint;
    using Handler = std::function<void(StreamSocket outer, StreamSocket inner)>;

    // Accepts "tcp://10.0.0.3:7702" and "tcp://[fe80::1%eth0]:7702", but no host names.
    static std::optional<Address> parse(std::string_view endpoint);

    GateDialer(asio::io_context& context, std::unique_ptr<InnerListener> listener, const Address& address);

    void start(Handler handler);
    void delay_next(std::chrono::milliseconds delay) { backoff_ = std::max(backoff_, delay); }
    // The handler is not called again.
    void close();

  private:
    void dial(StreamSocket inner);
    void connect();
    void on_connect(asio::error_code error);

    std::unique_ptr<InnerListener> listener_;
    const Address address_;
    Handler handler_;
    StreamSocket outer_;
    StreamSocket inner_;
    asio::steady_timer backoff_timer_;
    std::chrono::milliseconds backoff_{0};
    std::uint64_t attempt_ = 0;  // handlers of earlier attempts do nothing
};

}  // namespace sedge::node
