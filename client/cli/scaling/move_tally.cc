#include "client/cli/scaling/move_tally.h"

#include <algorithm>
#include <utility>

#include "client/cli/scaling/move_output.h"

namespace sedge::cli {
namespace {

// Elections and handovers hold up every move for a moment.
constexpr std::uint64_t kReportReasonAfterMs = 3'000;

}  // namespace

void MoveTally::add(std::uint64_t now_ms, const MovesResponse& listed) {
    for (auto& [name, move] : moves_) move.is_open = false;
    std::map<std::string, Reason> reasons;
    Move unlisted{listed.bytes_copied, listed.bytes_total};
    open_moves_ = 0;
    for (const MoveInfo& each : listed.moves) {
        unlisted.copied_bytes -= std::min(unlisted.copied_bytes, each.bytes_copied);
        unlisted.total_bytes -= std::min(unlisted.total_bytes, each.bytes_total);
        if (!counts_(each)) continue;
        ++open_moves_;
        Move& move = moves_[partition_text(each)];
        // A partition without a leader has no sizes.
        if (each.bytes_total != 0) move = {std::min(each.bytes_copied, each.bytes_total), each.bytes_total};
        move.is_open = true;
        if (each.reason.empty()) continue;
        const auto known = reasons_.find(each.reason);
        reasons.try_emplace(each.reason,
                            known != reasons_.end() ? known->second : Reason{partition_text(each), now_ms});
    }
    reasons_ = std::move(reasons);

    progress_ = {unlisted.copied_bytes, unlisted.total_bytes};
    for (const auto& [name, move] : moves_) {
        progress_.done_bytes += move.is_open ? move.copied_bytes : move.total_bytes;
        progress_.total_bytes += move.total_bytes;
    }
    const std::uint64_t left = open_moves_ + listed.count - std::min<std::uint64_t>(listed.count, listed.moves.size());
    progress_.detail = left == 0 ? "finishing" : moves_text(left) + " left";
}

std::uint64_t MoveTally::total_bytes_of(const MoveInfo& move) const {
    const auto found = moves_.find(partition_text(move));
    return found == moves_.end() ? 0 : found->second.total_bytes;
}

std::vector<std::string> MoveTally::take_new_reasons(std::uint64_t now_ms) {
    std::vector<std::string> lines;
    for (auto& [text, reason] : reasons_) {
        if (now_ms >= reason.since_ms + kReportReasonAfterMs && !std::exchange(reason.is_reported, true))
            lines.push_back(reason.partition + " waits: " + text);
    }
    return lines;
}

}  // namespace sedge::cli
