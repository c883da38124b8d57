#include "node/gateway/far_systems/base/refusals.h"

#include <utility>

namespace sedge::gateway::link {
namespace {

// A refusal holds for so many of the longest pauses between two attempts.
constexpr std::uint64_t kRefusalRetries = 2;

}  // namespace

void Refusals::add(std::uint64_t now_ms, const RecordPlace& place, Status cause) {
    Entry& entry = entries_[place];
    entry.cause = std::move(cause);
    entry.at_ms = now_ms;
}

std::optional<Status> Refusals::find(std::uint64_t now_ms, const RecordPlace& place) const {
    const auto found = entries_.find(place);
    if (found == entries_.end() || found->second.cause.ok()) return std::nullopt;
    const bool has_lapsed = !makes_letter(found->second.cause) &&
                            now_ms >= found->second.at_ms + kRefusalRetries * context_.tuning.max_retry_ms;
    return has_lapsed ? std::nullopt : std::optional(found->second.cause);
}

void Refusals::suspect(const RecordPlace& first, Offset last) {
    suspects_.insert_or_assign(first.source, Suspects{first, last});
}

bool Refusals::must_go_alone(const RecordPlace& place) const {
    const auto found = suspects_.find(place.source);
    return entries_.contains(place) ||
           (found != suspects_.end() && found->second.first <= place && place.offset <= found->second.last);
}

bool Refusals::is_lettered(const RecordPlace& place) const {
    const auto found = entries_.find(place);
    return found != entries_.end() && found->second.is_lettered;
}

void Refusals::forget(const FarPiece& piece) {
    const OriginCursor& to = piece.step.to;
    entries_.erase(entries_.lower_bound({piece.source}), entries_.lower_bound({piece.source, to.last_epoch, to.next}));
    const auto found = suspects_.find(piece.source);
    if (found != suspects_.end() && found->second.last < to.next) suspects_.erase(found);
}

}  // namespace sedge::gateway::link
