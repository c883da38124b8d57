#include "node/core/replication/stream/stream_session.h"

#include <algorithm>
#include <cassert>

namespace sedge::node {
namespace {

constexpr std::uint32_t kMaxStreamDoublings = 3;

}  // namespace

StreamSession::StreamSession(std::uint64_t now_ms, std::uint64_t timeout_ms)
    : timeout_ms_(timeout_ms), deadline_ms_(now_ms), since_ms_(now_ms) {}

std::uint64_t StreamSession::backoff_ms() const { return timeout_ms_ << std::min(failures_, kMaxStreamDoublings); }

void StreamSession::offer(std::uint64_t now_ms, const StreamOffer& offer) {
    assert(state_ == State::waiting);
    state_ = State::offered;
    offer_ = offer;
    published_ = acknowledged_ = 0;
    deadline_ms_ = now_ms + backoff_ms();
}

void StreamSession::probe() {
    assert(state_ == State::offered);
    state_ = State::probed;
}

std::uint64_t StreamSession::publish(std::uint64_t bytes) {
    assert(state_ == State::probed || state_ == State::open);
    published_ += bytes;
    return published_ - bytes;
}

void StreamSession::start_timeout(std::uint64_t now_ms) {
    if (!deadline_ms_ && acknowledged_ < published_) deadline_ms_ = now_ms + timeout_ms_;
}

void StreamSession::on_ack(std::uint64_t now_ms, std::uint64_t position) {
    if (state_ == State::waiting || position <= acknowledged_ || position > published_) return;
    if (state_ == State::probed) since_ms_ = now_ms;
    state_ = State::open;
    acknowledged_ = position;
    deadline_ms_.reset();
    start_timeout(now_ms);
}

void StreamSession::end(std::uint64_t now_ms, Failure failure) {
    assert(state_ != State::waiting);
    const bool was_open = state_ == State::open;
    const bool has_stalled = was_open && failure == Failure::timed_out;
    if (was_open && now_ms >= since_ms_ + (timeout_ms_ << kMaxStreamDoublings)) failures_ = 0;
    if (was_open) since_ms_ = has_stalled ? now_ms - std::min(now_ms, timeout_ms_) : now_ms;
    // A stall has delayed the follower by a timeout, and a second one right after it would cost it the ISR. An offer
    // that timed out has waited already.
    const bool backs_off = has_stalled || (failure == Failure::lost && failures_ > 0);
    deadline_ms_ = now_ms + (backs_off ? backoff_ms() : 0);
    failures_ = std::min(failures_ + 1, kMaxStreamDoublings);
    state_ = State::waiting;
}

std::uint64_t StreamSession::deadline_ms() const {
    if (state_ == State::open && published_ - acknowledged_ > kMaxUnacknowledgedBytes) return 0;
    return deadline_ms_.value_or(UINT64_MAX);
}

bool StreamSession::is_blocked(std::uint64_t now_ms) const {
    return state_ != State::open && now_ms >= since_ms_ + timeout_ms_;
}

}  // namespace sedge::node
