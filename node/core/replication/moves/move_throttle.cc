#include "node/core/replication/moves/move_throttle.h"

#include <algorithm>
#include <utility>

#include "node/core/base/mesh_limits.h"

namespace sedge::node {

std::size_t MoveThrottle::allowance(std::uint64_t now_ms, const Copy& copy, std::uint64_t rate,
                                    std::uint64_t log_bytes) {
    auto turn = turns_.find(copy);
    if (turn == turns_.end() && log_bytes > kSmallLogBytes) {
        const auto is_active = [now_ms](const auto& each) { return now_ms < each.second.active_ms + kIdleCopyMs; };
        if (std::cmp_greater_equal(std::ranges::count_if(turns_, is_active), kMaxCopies)) return 0;
        turn = turns_.emplace(copy, Turn{now_ms}).first;
    }
    if (rate == 0) return mesh_limits::kChunkBytes;
    const auto paid = paid_until_us_.find(rate);
    const bool is_due = paid == paid_until_us_.end() || paid->second <= now_ms * 1000;
    std::uint64_t bytes = is_due ? std::max<std::uint64_t>(rate / (1000 / kBurstMs), kMinPieceBytes) : 0;
    if (turn != turns_.end()) bytes += turn->second.produced_bytes;
    if (turn != turns_.end() && bytes == 0) turn->second.active_ms = now_ms;  // only the rate holds it back
    return static_cast<std::size_t>(std::min<std::uint64_t>(bytes, mesh_limits::kChunkBytes));
}

void MoveThrottle::on_sent(std::uint64_t now_ms, const Copy& copy, std::uint64_t rate, std::uint64_t bytes) {
    if (const auto turn = turns_.find(copy); turn != turns_.end()) {
        const std::uint64_t on_top = std::min(bytes, turn->second.produced_bytes);
        turn->second.active_ms = now_ms;
        turn->second.produced_bytes -= on_top;
        bytes -= on_top;
    }
    if (rate == 0) return;
    // A rate that was not in use begins without a burst.
    std::uint64_t& paid_us = paid_until_us_.try_emplace(rate, now_ms * 1000).first->second;
    paid_us = std::max(paid_us, (now_ms - std::min(now_ms, kBurstMs)) * 1000) + bytes * 1'000'000 / rate;
}

void MoveThrottle::on_produced(const Copy& copy, std::uint64_t bytes) {
    const auto turn = turns_.find(copy);
    if (turn == turns_.end()) return;
    turn->second.produced_bytes =
        std::min<std::uint64_t>(turn->second.produced_bytes + bytes, mesh_limits::kReplicaWindowBytes);
}

void MoveThrottle::begin_review(std::uint64_t now_ms) {
    std::erase_if(turns_, [](const auto& each) { return !each.second.is_renewed; });
    for (auto& [copy, turn] : turns_) turn.is_renewed = false;
    std::erase_if(paid_until_us_, [now_ms](const auto& each) { return each.second / 1000 + kIdleCopyMs < now_ms; });
}

void MoveThrottle::renew(const Copy& copy) {
    if (const auto turn = turns_.find(copy); turn != turns_.end()) turn->second.is_renewed = true;
}

}  // namespace sedge::node
