// Applies a user's byte rate to sockets. A listener of any protocol keeps a ThrottledFlow for each direction of a
// connection, and asks it before each read or write. Network thread only, unless a method says otherwise.
#pragma once

#include <asio/steady_timer.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "node/io/quota/rate_limiter.h"

namespace sedge::node {

// One direction of all connections of one user: a RateLimiter with a clock and a timer. Must be owned by a shared_ptr.
class Throttle : public std::enable_shared_from_this<Throttle> {
  public:
    // Any thread. There is no limit at first.
    explicit Throttle(asio::io_context& context) : timer_(context) {}

    // Any thread. 0 is no limit. It holds for all that is posted to the network thread afterwards.
    void set_rate(std::uint64_t bytes_per_second);

    // Any thread. As set_rate() has set it.
    std::uint64_t bytes_per_second() const { return bytes_per_second_.load(std::memory_order_relaxed); }
    // Any thread. The bytes that were transferred under a limit, and the time during which a connection waited.
    std::uint64_t transferred_bytes() const { return transferred_bytes_.load(std::memory_order_relaxed); }
    std::uint64_t throttled_ms() const { return throttled_ms_.load(std::memory_order_relaxed); }

  private:
    friend class ThrottledFlow;

    RateLimiter::Flow add(std::function<void()> resume);
    void remove(RateLimiter::Flow flow);
    std::size_t allowance(RateLimiter::Flow flow, std::size_t wanted_bytes);
    void on_transferred(RateLimiter::Flow flow, std::size_t bytes);
    void schedule_grants();
    void resume_granted();

    RateLimiter limiter_;
    std::map<RateLimiter::Flow, std::function<void()>> flows_;
    RateLimiter::Flow last_flow_ = 0;
    asio::steady_timer timer_;
    bool is_scheduled_ = false;
    std::atomic<std::uint64_t> bytes_per_second_{0};
    std::atomic<std::uint64_t> transferred_bytes_{0};
    std::atomic<std::uint64_t> throttled_ms_{0};
};

// One direction of one connection. It has no limit until attach().
class ThrottledFlow {
  public:
    ThrottledFlow() = default;
    ~ThrottledFlow() { detach(); }
    ThrottledFlow(const ThrottledFlow&) = delete;
    ThrottledFlow& operator=(const ThrottledFlow&) = delete;

    // `resume` is called when a flow that had to wait should ask again. It must not attach or detach any flow.
    void attach(std::shared_ptr<Throttle> throttle, std::function<void()> resume);
    // Lifts the limit, without a call of `resume`.
    void detach();

    // How many of `wanted_bytes` may be transferred now; 0 pauses the flow.
    std::size_t allowance(std::size_t wanted_bytes) {
        return throttle_ ? throttle_->allowance(flow_, wanted_bytes) : wanted_bytes;
    }
    void on_transferred(std::size_t bytes) {
        if (throttle_) throttle_->on_transferred(flow_, bytes);
    }

  private:
    std::shared_ptr<Throttle> throttle_;
    RateLimiter::Flow flow_ = 0;
};

}  // namespace sedge::node
