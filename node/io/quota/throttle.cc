#include "node/io/quota/throttle.h"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <utility>

#include "node/io/os/wall_clock.h"

namespace sedge::node {

// Waiting flows need no wake-up here, because the timer runs as long as there are any.
void Throttle::set_rate(std::uint64_t bytes_per_second) {
    bytes_per_second_.store(bytes_per_second, std::memory_order_relaxed);
    asio::post(timer_.get_executor(), [self = shared_from_this(), bytes_per_second] {
        self->limiter_.set_rate(bytes_per_second, coarse_monotonic_ms());
    });
}

RateLimiter::Flow Throttle::add(std::function<void()> resume) {
    flows_.emplace(++last_flow_, std::move(resume));
    return last_flow_;
}

void Throttle::remove(RateLimiter::Flow flow) {
    limiter_.on_closed(flow);
    flows_.erase(flow);
}

std::size_t Throttle::allowance(RateLimiter::Flow flow, std::size_t wanted_bytes) {
    if (!limiter_.is_limited() || wanted_bytes == 0) return wanted_bytes;
    const std::uint64_t allowed_bytes = limiter_.allowance(flow, coarse_monotonic_ms());
    schedule_grants();
    return static_cast<std::size_t>(std::min<std::uint64_t>(allowed_bytes, wanted_bytes));
}

void Throttle::on_transferred(RateLimiter::Flow flow, std::size_t bytes) {
    if (!limiter_.is_limited()) return;
    limiter_.on_transferred(flow, bytes);
    transferred_bytes_.fetch_add(bytes, std::memory_order_relaxed);
}

void Throttle::schedule_grants() {
    if (!limiter_.has_waiting() || std::exchange(is_scheduled_, true)) return;
    timer_.expires_after(std::chrono::milliseconds(RateLimiter::kGrantIntervalMs));
    timer_.async_wait([self = shared_from_this(), since_ms = coarse_monotonic_ms()](asio::error_code) {
        self->throttled_ms_.fetch_add(coarse_monotonic_ms() - since_ms, std::memory_order_relaxed);
        self->resume_granted();
    });
}

void Throttle::resume_granted() {
    is_scheduled_ = false;
    for (const RateLimiter::Flow flow : limiter_.grant(coarse_monotonic_ms())) flows_.at(flow)();
    schedule_grants();
}

void ThrottledFlow::attach(std::shared_ptr<Throttle> throttle, std::function<void()> resume) {
    detach();
    throttle_ = std::move(throttle);
    flow_ = throttle_->add(std::move(resume));
}

void ThrottledFlow::detach() {
    if (throttle_) std::exchange(throttle_, nullptr)->remove(flow_);
}

}  // namespace sedge::node
