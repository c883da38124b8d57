#include "client/cli/commands/write_pacer.h"

#include <algorithm>
#include <utility>

namespace sedge::cli {
namespace {

constexpr std::uint64_t kRoundTargetMs = 250;
constexpr std::uint64_t kLargestWindowBytes = 8u << 20;
constexpr std::uint64_t kLongestPacerPauseMs = 20;
constexpr std::uint64_t kPausesPerRound = 8;

}  // namespace

int WritePacer::pause_ms(std::uint64_t now_ms) const {
    const std::uint64_t pause = (now_ms - round_start_ms_) / kPausesPerRound;
    return static_cast<int>(std::clamp<std::uint64_t>(pause, 1, kLongestPacerPauseMs));
}

void WritePacer::observe(std::uint64_t now_ms, std::uint64_t written, std::uint64_t unread) {
    if (unread > written - read_) {
        is_shared_ = true;
        return;
    }
    if (written - unread > read_) finished_ = std::exchange(read_, written - unread);
    if (unread != 0) {
        is_read_in_parts_ = is_read_in_parts_ || read_ > round_start_;
        return;
    }
    // A reader that takes everything at once and then pauses works in batches. A small window would starve it.
    const std::uint64_t bytes = written - round_start_;
    const std::uint64_t took_ms = now_ms - round_start_ms_;
    if (is_read_in_parts_ && took_ms > kRoundTargetMs)
        window_bytes_ = std::max<std::uint64_t>(bytes * kRoundTargetMs / took_ms, 1);
    else if (bytes >= window_bytes_)
        window_bytes_ = std::min(2 * bytes, kLargestWindowBytes);
    round_start_ = written;
    round_start_ms_ = now_ms;
    is_read_in_parts_ = false;
}

}  // namespace sedge::cli
