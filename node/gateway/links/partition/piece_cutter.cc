#include "node/gateway/links/partition/piece_cutter.h"

#include <algorithm>
#include <utility>

#include "node/gateway/links/partition/target_cutting.h"
#include "schema/support/to_size.h"

namespace sedge::gateway::link {
namespace {

// After a rejection, a piece of this size finds out cheaply whether the cause has gone.
constexpr std::uint64_t kTrialPieceBytes = 1'024;
// A record that is too large for the target waits for so many of the longest pauses.
constexpr std::uint64_t kTooLargeRetries = 20;
constexpr std::size_t kMaxExpectedRatio = 64;
// The connection compresses such a piece better, against the pieces before it.
constexpr std::size_t kPackedPieceBytes = 400;

}  // namespace

PieceCutter::Cut PieceCutter::cut(std::uint64_t now_ms, const Job& job, const CursorSteps& steps) {
    const bool is_trial = job.is_failing || (forbidden_ && *forbidden_ + 1 == job.from);
    const auto cut_until = [&](Offset until) {
        // A far node has cut already, and its holes may stand for records that it has left out.
        const CutRules rules{
            to_size(std::min(job.max_bytes, is_trial ? kTrialPieceBytes : pair_.max_batch_bytes)),
            route_.codec(),
            route_.receiver.mesh_id,
            ratio_,
            route_.source.side != Side::far,
            until,
            KeyMatcher(route_.does_source_filter() ? std::vector<std::string>() : route_.link.keys),
            route_.rekeying(),
            !route_.is_pull() && remote_kind_of(route_.link) == RemoteKind::sedge ? kPackedPieceBytes : 0};
        return cut_for_target(job.batches, job.from, rules, {route_, pair_, index_});
    };
    Cut result;
    auto piece = cut_until(refused_ > job.from ? std::min(refused_, job.until) : job.until);
    if (piece.ok() && piece->header.records != 0) {
        const Offset base = piece->header.base_offset;
        Offset floor =
            base < steps.passed_end() && !steps.has_name(*piece) ? std::max(job.floor, steps.passed_end()) : job.floor;
        if (const Obstacle obstacle = raise_floor(*piece, steps, floor); obstacle != Obstacle::none) return {obstacle};
        result.needs_step = forbidden_ == base && begins_with_returned_write(*piece, pair_);
        if (result.needs_step) floor = std::max(floor, base + 1);
        result.verdict = judge_piece(*piece, pair_, steps.history(), steps.name().tag(),
                                     inherited_range(pair_.source_ancestors, index_, base), floor);
        if (route_.source.side == Side::system) leave_out_former_pushes(*piece, pair_, result.verdict);
        if (result.verdict.until < piece->next) piece = cut_until(result.verdict.until);
    }
    if (const auto moved = piece.ok() && result.verdict.is_wanted
                               ? pair_.growth.find_held(*piece, index_, route_.rekeying().reversed())
                               : std::nullopt) {
        if (moved->offset == piece->header.base_offset) {
            pair_.growth.hold(index_, {job.from, moved->count, moved->timestamp_ms});
            return {Obstacle::barrier};
        }
        piece = cut_until(moved->offset);
    }
    if (!piece.ok()) {
        pair_.is_limit_too_low = true;
        too_large_for_bytes_ = pair_.max_lone_bytes;
        too_large_until_ms_ = now_ms + kTooLargeRetries * route_.tuning.max_retry_ms;
        return {.obstacle = Obstacle::too_large, .why = piece.status()};
    }
    result.piece = std::move(piece).value();
    return result;
}

void PieceCutter::on_sealed(const BatchPiece& piece) {
    ratio_ = std::min(piece.plain_bytes / piece.body.size() + 1, kMaxExpectedRatio);
}

PieceCutter::Obstacle PieceCutter::raise_floor(const BatchPiece& piece, const CursorSteps& steps, Offset& floor) {
    if (route_.receiver.side == Side::system) return Obstacle::none;
    const Offset base = piece.header.base_offset;
    const CopiedRange here{steps.name().tag(), piece.header.epoch, base};
    for (const CopiedRange& each :
         {here, inherited_range(pair_.source_ancestors, index_, base), piece.extension.range_at_origin(1)}) {
        if (each.source != source_tag(pair_.target_id, index_)) continue;
        const std::optional<Offset> end = target_epochs_.end_of(each.epoch);
        if (!end) return Obstacle::target_epochs;
        if (*end > each.first)
            floor = std::max(floor, base + std::min<std::uint64_t>(*end - each.first, piece.header.count));
    }
    const std::optional<ShippedLines> lines = lines_of(piece, pair_, route_.source.mesh_id);
    if (!lines || lines->bytes.first >= lines->repeated_to) return Obstacle::none;
    if (!std::ranges::contains(origins_, lines->bytes.source)) {
        add_origin(lines->bytes.source);
        return Obstacle::history;
    }
    floor = std::max(floor, end_of_received_lines(piece, *lines, steps.history()));
    return Obstacle::none;
}

void PieceCutter::add_origin(std::uint64_t origin) {
    std::erase(origins_, origin);
    origins_.insert(origins_.begin(), origin);
    origins_.resize(std::min(origins_.size(), limits::kMaxHistorySources - kMaxAncestors - 1));
}

bool PieceCutter::on_rejected(const ErrorResponse& error, std::uint64_t origin) {
    if (error.status.code == ErrorCode::out_of_order_sequence && origin != 0) add_origin(origin);
    refused_ = error.next_offset.value_or(refused_);
    return error.status.code == ErrorCode::not_authorized && error.next_offset &&
           std::exchange(forbidden_, refused_) != refused_;
}

}  // namespace sedge::gateway::link
