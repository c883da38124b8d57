#include "node/core/requests/forwarding/peer_clock.h"

#include <algorithm>

namespace sedge::node {
namespace {

std::uint64_t most_drift_ms(std::uint64_t from_ms, std::uint64_t to_ms) {
    return (to_ms - std::min(from_ms, to_ms)) / (PeerClock::kDriftShare - 1);
}

}  // namespace

void PeerClock::on_reading(std::uint64_t now_ms, PeerTime reading) {
    // A reading that was held up on its way says less than the earlier one.
    if (has_reading_ && reading.nonce == reading_.nonce) {
        const std::uint64_t known_ms = time_at(now_ms).ms - most_drift_ms(read_at_ms_, now_ms);
        if (reading.ms < known_ms) reading.ms = std::max(reading.ms, known_ms - 1);  // 1 for the rounding
    }
    has_reading_ = true;
    reading_ = reading;
    read_at_ms_ = now_ms;
}

PeerTime PeerClock::time_at(std::uint64_t local_ms) const {
    const std::uint64_t shifted_ms = reading_.ms + local_ms;
    return {reading_.nonce, shifted_ms - std::min(shifted_ms, read_at_ms_)};
}

std::uint64_t PeerClock::surely_reached_ms(std::uint64_t local_ms) const {
    constexpr std::uint64_t kRoundingMs = 2;
    return local_ms + most_drift_ms(read_at_ms_, local_ms) + kRoundingMs;
}

std::uint64_t less_drift(std::uint64_t time_ms, std::uint64_t now_ms) {
    return time_ms - std::min(time_ms, most_drift_ms(time_ms, now_ms));
}

}  // namespace sedge::node
