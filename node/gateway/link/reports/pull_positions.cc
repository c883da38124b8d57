#include "node/gateway/link/reports/pull_positions.h"

#include <algorithm>

namespace sedge::gateway::link {
namespace {

constexpr std::uint64_t kFirstPositionPauseMs = 1'000, kLongestPositionPauseMs = 600'000;
constexpr std::uint64_t kFirstPositionRetryMs = 100;

}  // namespace

void PullPositions::poll(Moment& moment, const PartitionCopies& copies) {
    if (call_.is_pending() || !moment.has_reached(retry_ms_)) return;
    NotePositionsRequest request{route_.receiver.mesh_id, route_.link.name};
    Positions sent;
    for (const auto& copy : copies) {
        const std::optional<Offset> position = copy->progress().sent;
        if (!position || sent.size() == limits::kMaxPositionsAtOnce) continue;
        const std::pair partition(copy->pair().source_id, copy->index());
        const auto noted = noted_.find(partition);
        const bool is_urgent = noted == noted_.end() || *position < noted->second;
        if (!is_urgent && (*position == noted->second || !moment.has_reached(due_ms_))) continue;
        sent.emplace(partition, *position);
        request.offsets.push_back({copy->pair().source, copy->index(), *position});
    }
    if (sent.empty() && has_noted_patterns_) return;
    for (const std::string& each : route_.link.pull) {
        if (each.find('*') != std::string::npos && request.offsets.size() < limits::kMaxPositionsAtOnce)
            request.offsets.push_back({each, {}, {}});
    }
    if (request.offsets.empty()) return;
    if (noted_.size() > 2 * copies.size() + limits::kMaxPositionsAtOnce) forget();  // most are of deleted topics
    call_.start(request, [this, sent](const Reply& reply) { on_reply(reply, sent); });
}

void PullPositions::on_reply(const Reply& reply, const Positions& sent) {
    if (reply.error() != nullptr) {
        retry_pause_ms_ = std::clamp(2 * retry_pause_ms_, kFirstPositionRetryMs, kLongestPositionPauseMs);
        // A mesh of an earlier release keeps no positions.
        const bool is_too_old = reply.status().code == ErrorCode::unknown_api;
        retry_ms_ = reply.now_ms + (is_too_old ? route_.tuning.audit_ms : retry_pause_ms_);
        return;
    }
    retry_pause_ms_ = 0;
    has_noted_patterns_ = true;
    if (sent.empty()) return;
    for (const auto& [partition, position] : sent) noted_[partition] = position;
    if (sent.size() == limits::kMaxPositionsAtOnce) return;
    pause_ms_ = std::clamp(4 * pause_ms_, kFirstPositionPauseMs, kLongestPositionPauseMs);
    due_ms_ = reply.now_ms + pause_ms_;
}

}  // namespace sedge::gateway::link
