#include "node/gateway/links/partition/cursor_steps.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/links/partition/passed_keys.h"
#include "node/gateway/links/partition/unwanted_records.h"
#include "schema/topics/shipped_source.h"

namespace sedge::gateway::link {

bool CursorSteps::on_history(OriginHistoryResponse response) {
    ReceiverHistory fresh(std::move(response));
    fresh.keep_own(route_, pair_.source_id, pair_.source_ancestors);
    passed_end_ = may_have_new_keys_ ? fresh.prefer_mark(route_.source.mesh_id, pair_.source_id, mark()) : Offset{};
    return std::exchange(history_, std::move(fresh)) == history_;
}

std::uint32_t CursorSteps::mark() const {
    constexpr std::uint32_t kAboveFixedMarks = 4;
    return permitted_.empty() ? route_.cursor_mark() : filters_tag_of(permitted_) | kAboveFixedMarks;
}

SourceName CursorSteps::name() const {
    return {route_.source.mesh_id, with_cursor_mark(pair_.source_id, is_partial_ ? mark() : 0), index_};
}

bool CursorSteps::on_permitted(const std::vector<std::string>& keys) {
    const bool knew = std::exchange(knows_permission_, true);
    if (knew && keys == permitted_) return false;
    may_have_new_keys_ = route_.source.side == Side::far && !(knew && are_covered_by(permitted_, keys));
    const bool has_changed = std::exchange(permitted_, keys) != keys;
    return has_changed || (may_have_new_keys_ && history_.has_other_marks(pair_.source_id, mark()));
}

bool CursorSteps::has_name(const BatchPiece& piece) const {
    const auto& origin = piece.extension.origin;
    const bool is_first_copy = !origin || origin->mesh_id.starts_with(kShippedSourcePrefix);
    return (is_first_copy || (origin->source != 0 && origin->keys.empty())) && route_.link.key_prefix.empty() &&
           joined_filters(permitted_).size() <= kMaxOriginKeysBytes;
}

void CursorSteps::start_at(const ReadPosition& position, bool passes_records) {
    missed_ = passed_offsets_ = 0;
    track_ = CursorTrack(position);
    is_partial_ = !permitted_.empty() || passes_records;
    if (const CursorHistory* known = history_.cursor_at(name(), position)) attach(known->topic_id);
    relies_on_history_ = position.next != track_.head().next && !history_.epochs_of(name().tag()).empty();
}

void CursorSteps::attach(const TopicId& id) {
    track_.attach(id, history_.find(name(), id));
    missed_ += track_.head().missed;
}

void CursorSteps::on_passed(std::uint64_t now_ms, std::uint64_t offsets) {
    if (passed_offsets_ == 0) passed_since_ms_ = now_ms;
    passed_offsets_ += offsets;
}

void CursorSteps::on_passed_received(const ReadPosition& position) {
    relies_on_history_ = true;
    const CursorHistory* reached = track_.id() ? nullptr : history_.cursor_at(name(), position);
    if (reached == nullptr) return;
    track_ = CursorTrack({reached->cursor.next, reached->cursor.last_epoch});
    attach(reached->topic_id);
}

void CursorSteps::on_missed(std::uint64_t now_ms, std::uint64_t offsets) {
    missed_ += offsets;
    if (offsets != 0) gap_ms_ = now_ms;
}

std::uint64_t CursorSteps::last_gap_wall_ms(std::uint64_t now_ms, std::uint64_t wall_ms) const {
    return gap_ms_ != 0 ? wall_ms - std::min(wall_ms, now_ms - gap_ms_) : track_.gap_wall_ms();
}

Piece CursorSteps::seal(const BatchPiece& records, const ReadPosition& position, Marks marks) {
    if (!track_.id()) attach(history_.id_for_fork(name(), track_.fork(), position.last_epoch));
    const OriginCursor to{position.next, position.last_epoch, missed_};
    const CursorStep step{
        route_.source.mesh_id, pair_.source, track_.id().value_or(TopicId{}), index_, track_.head(), to};
    BatchHeader header = records.header;
    BatchExtension extension{std::nullopt, {}, step};
    // A shipped line begins its way in this mesh. Only that origin lets a receiver recognise it on a second route.
    const auto& origin = records.extension.origin;
    const bool is_first_copy = !origin || origin->mesh_id.starts_with(kShippedSourcePrefix);
    if (header.records == 0)
        header.count = 1;
    else
        extension = extension_of_copy(is_first_copy ? BatchExtension{} : records.extension, header.base_offset,
                                      header.base_offset, step);
    if (extension.origin && is_first_copy) {
        // A restored record keeps its name, since another copy of its mesh may send it too.
        const CopiedRange inherited = inherited_range(pair_.source_ancestors, index_, header.base_offset);
        extension.origin->source = inherited.source != 0 ? inherited.source : name().tag();
        extension.origin->epoch = inherited.source != 0 ? inherited.epoch : header.epoch;
    }
    std::string keys;
    const std::vector<std::string> wanted = route_.keys();
    // With another key it is another record, which must not stand for the original on a second route.
    const bool loses_name = marks.may_leave_gaps || !route_.link.key_prefix.empty();
    if (extension.origin) limit_to_keys(*extension.origin, wanted, permitted_, loses_name, keys);
    extension.is_partial = is_partial_;
    extension.filters_tag = filters_tag_of(wanted);
    assert(is_partial_ || (wanted.empty() && permitted_.empty()));
    extension.lines = lines_of(records, pair_, route_.source.mesh_id);
    extension.term = relies_on_history_ ? history_.term() : 0;
    extension.is_repeated = marks.is_repeated;

    track_.on_step(to);
    relies_on_history_ = is_urgent_ = false;
    passed_offsets_ = 0;
    ++in_flight_;
    return Piece{assemble_batch(header, encode_extension(extension), records.body), to, header.records,
                 extension.range_at_origin(0).source};
}

}  // namespace sedge::gateway::link
