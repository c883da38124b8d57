#include "client/consume/fetch_window.h"

#include <algorithm>

namespace sedge {
namespace {

constexpr std::size_t kActiveLaneShare = 4;
constexpr std::size_t kSweepMs = 1'000;
constexpr std::size_t kShortestSweepWaitMs = 5;
constexpr std::size_t kResponsesPerGrowth = 16;

}  // namespace

bool FetchWindow::has_capacity(Lane lane, std::size_t partitions) const {
    if (open() >= size_) return false;
    if (!is_sweeping(partitions)) return true;
    const std::size_t reserved = size_ / kActiveLaneShare;
    return lane == Lane::active ? open_active_ < reserved : open_sweep_ < size_ - reserved;
}

std::uint32_t FetchWindow::wait_ms(std::uint32_t wanted_ms, std::size_t partitions) const {
    if (!is_sweeping(partitions)) return wanted_ms;
    const std::size_t turn_ms = kSweepMs * (size_ - size_ / kActiveLaneShare) / partitions;
    return std::min(wanted_ms, static_cast<std::uint32_t>(std::max(turn_ms, kShortestSweepWaitMs)));
}

void FetchWindow::on_sent(Lane lane) { ++(lane == Lane::active ? open_active_ : open_sweep_); }

bool FetchWindow::on_response(Lane lane, bool is_busy) {
    --(lane == Lane::active ? open_active_ : open_sweep_);
    if (is_busy) {
        responses_since_change_ = 0;
        if (open() < kLeastOpen) return false;
        size_ = std::min(size_, open());
        return true;
    }
    if (++responses_since_change_ >= kResponsesPerGrowth) {
        responses_since_change_ = 0;
        size_ = std::min(size_ + 1, kMostOpen);
    }
    return false;
}

}  // namespace sedge
