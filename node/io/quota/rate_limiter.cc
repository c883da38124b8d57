#include "node/io/quota/rate_limiter.h"

#include <algorithm>

namespace sedge::node {
namespace {

constexpr std::uint64_t kBucketMs = 1'000;
constexpr std::uint64_t kMillibytesPerByte = 1'000;
// No network is this fast, and the bucket's arithmetic cannot overflow.
constexpr std::uint64_t kHighestRate = std::uint64_t{1} << 50;
// Many waiting flows take turns rather than each making a system call for a few bytes.
constexpr std::uint64_t kEfficientGrantBytes = 4'096;

}  // namespace

void RateLimiter::set_rate(std::uint64_t bytes_per_second, std::uint64_t now_ms) {
    refill(now_ms);
    revoke_all_grants();
    const bool was_limited = is_limited();
    rate_ = std::min(bytes_per_second, kHighestRate);
    millibytes_ = was_limited ? std::min(millibytes_, rate_ * kBucketMs) : rate_ * kBucketMs;
}

std::uint64_t RateLimiter::allowance(Flow flow, std::uint64_t now_ms) {
    if (!is_limited()) return kUnlimited;
    refill(now_ms);
    if (const auto granted = grants_.find(flow); granted != grants_.end()) return granted->second;
    if (waiting_.empty() && free_bytes() >= smallest_grant_bytes()) return free_bytes();
    if (std::ranges::find(waiting_, flow) == waiting_.end()) waiting_.push_back(flow);
    return 0;
}

void RateLimiter::on_transferred(Flow flow, std::uint64_t bytes) {
    if (!is_limited()) return;
    if (const auto granted = grants_.find(flow); granted != grants_.end()) {
        const std::uint64_t used_bytes = std::min(bytes, granted->second);
        granted_bytes_ -= used_bytes;
        granted->second -= used_bytes;
        if (granted->second == 0) grants_.erase(granted);
    }
    millibytes_ -= std::min(bytes, free_bytes()) * kMillibytesPerByte;
}

void RateLimiter::on_closed(Flow flow) {
    if (const auto granted = grants_.extract(flow)) granted_bytes_ -= granted.mapped();
    std::erase(waiting_, flow);
}

std::vector<RateLimiter::Flow> RateLimiter::grant(std::uint64_t now_ms) {
    std::vector<Flow> granted;
    if (!is_limited() || waiting_.empty()) {
        granted.assign(waiting_.begin(), waiting_.end());
        waiting_.clear();
        return granted;
    }
    refill(now_ms);
    revoke_all_grants();
    const std::uint64_t share = std::max(smallest_grant_bytes(), free_bytes() / waiting_.size());
    while (!waiting_.empty() && free_bytes() >= share) {
        granted.push_back(waiting_.front());
        waiting_.pop_front();
        grants_.emplace(granted.back(), share);
        granted_bytes_ += share;
    }
    return granted;
}

void RateLimiter::refill(std::uint64_t now_ms) {
    if (now_ms <= refilled_ms_) return;
    const std::uint64_t elapsed_ms = std::min(now_ms - refilled_ms_, kBucketMs);
    refilled_ms_ = now_ms;
    millibytes_ = std::min(millibytes_ + rate_ * elapsed_ms, rate_ * kBucketMs);
}

void RateLimiter::revoke_all_grants() {
    grants_.clear();
    granted_bytes_ = 0;
}

std::uint64_t RateLimiter::free_bytes() const { return millibytes_ / kMillibytesPerByte - granted_bytes_; }

std::uint64_t RateLimiter::smallest_grant_bytes() const {
    return std::clamp<std::uint64_t>(rate_ * kGrantIntervalMs / kBucketMs, 1, kEfficientGrantBytes);
}

}  // namespace sedge::node
