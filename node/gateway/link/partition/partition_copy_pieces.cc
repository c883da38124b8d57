// The part of PartitionCopy that turns fetched batches into pieces.
#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/link/partition/partition_copy.h"
#include "node/gateway/link/partition/passed_keys.h"
#include "node/gateway/link/partition/target_cutting.h"
#include "node/gateway/link/partition/unwanted_records.h"
#include "node/gateway/session/fetching.h"
#include "schema/topics/shipped_source.h"
#include "schema/util/to_size.h"

namespace sedge::gateway::link {
namespace {

// After a rejection, a piece of this size finds out cheaply whether the cause has gone.
constexpr std::uint64_t kTrialPieceBytes = 1'024;
// A record that is too large for the target waits for so many of the longest pauses.
constexpr std::uint64_t kTooLargeRetries = 20;
constexpr std::size_t kMaxExpectedRatio = 64;
// An empty batch takes one offset. If one offset were enough to cause another empty batch, two links in opposite
// directions would exchange them for ever.
constexpr std::uint64_t kMinSkippedForStep = 2;

void add_origin_to_ask(std::vector<std::uint64_t>& origins, std::uint64_t origin) {
    std::erase(origins, origin);
    origins.insert(origins.begin(), origin);
    origins.resize(std::min(origins.size(), limits::kMaxHistorySources - kMaxAncestors - 1));
}

}  // namespace

bool PartitionCopy::has_piece(Moment& moment) const {
    if (stage_ != Stage::records || (writing_.is_failing() && pieces_in_flight_ != 0)) return false;
    if (deletes_.needs_horizon() || pair_->description_known < description_wanted_) return false;
    return (!batches_.empty() || owes_step(moment)) && may_act(moment) && target_epochs_.is_ready(moment);
}

bool PartitionCopy::owes_step(Moment& moment) const {
    const OriginCursor& head = track_.head();
    if (head.covers({position_.next, position_.last_epoch})) return false;
    if (must_step_ && position_.next >= floor_) return true;
    if (is_behind() && !is_gathering(need())) return false;
    // A new cursor tells the receiver that this mesh may have lost writes, so it repeats its winners (winners.h).
    if (pair_->is_source_compacted && !track_.id() && remote_kind_of(route_.link) == RemoteKind::sedge) return true;
    // The link is about to hang up, and then forgets its position in Kafka.
    if (is_gathering(need()) && has_long_rounds(route_.link, route_.tuning) &&
        skipped_ >= (route_.source.side == Side::system ? 1 : kMinSkippedForStep))
        return true;
    return missed_ > head.missed ||
           (skipped_ >= kMinSkippedForStep && moment.has_reached(skipped_since_ms_ + route_.tuning.advance_ms));
}

std::optional<Piece> PartitionCopy::take_piece(std::uint64_t now_ms, std::uint64_t max_bytes,
                                               std::uint64_t& work_bytes) {
    assert(stage_ == Stage::records && !search_ && spent_bytes_ <= batches_.size());
    Moment moment(now_ms);
    if (batches_.empty() || (must_step_ && owes_step(moment))) return seal({});
    const bool is_trial = writing_.is_failing() || (forbidden_ && *forbidden_ + 1 == position_.next);
    const auto cut = [&](Offset until) {
        // A far node has cut already, and its holes may stand for records that it has left out.
        const CutRules rules{to_size(std::min(max_bytes, is_trial ? kTrialPieceBytes : pair_->max_batch_bytes)),
                             route_.codec(),
                             route_.receiver.mesh_id,
                             ratio_,
                             route_.source.side != Side::far,
                             until,
                             KeyMatcher(route_.does_source_filter() ? std::vector<std::string>() : route_.link.keys)};
        return cut_for_target(ByteView(batches_).subspan(spent_bytes_), position_.next, rules,
                              {route_, *pair_, index_});
    };
    // A step of one offset shows the receiver that the cursor goes back, so it repeats its winners (winners.h).
    const bool is_fork = pair_->is_source_compacted && !track_.id() && position_.next == track_.fork().next &&
                         history_.has_cursor_of(name());
    auto piece = cut(is_fork ? position_.next + 1 : refused_ > position_.next ? refused_ : Offset{UINT64_MAX});
    PieceVerdict verdict;
    if (piece.ok() && piece->header.records != 0) {
        std::optional<Offset> floor = find_floor(*piece);
        if (!floor) return std::nullopt;
        if (forbidden_ == piece->header.base_offset && begins_with_returned_write(*piece, *pair_)) {
            floor = std::max(*floor, piece->header.base_offset + 1);
            must_step_ = true;  // or the next refusal would lead back to this record
        }
        verdict = judge_piece(*piece, *pair_, history_, name().tag(),
                              inherited_range(pair_->source_ancestors, index_, piece->header.base_offset), *floor);
        if (verdict.until < piece->next) piece = cut(verdict.until);
    }
    if (const auto moved = piece.ok() && verdict.is_wanted ? pair_->growth.find_held(*piece, index_) : std::nullopt) {
        if (moved->offset == piece->header.base_offset) {
            pair_->growth.hold(index_, {position_.next, moved->count, moved->timestamp_ms});
            drop_batches();  // they would take the memory in which the older partitions must be read
            read_ahead_.clear();
            return std::nullopt;
        }
        piece = cut(moved->offset);
    }
    if (!piece.ok()) {
        pair_->is_limit_too_low = true;
        too_large_for_bytes_ = pair_->max_batch_bytes;
        too_large_until_ms_ = now_ms + kTooLargeRetries * route_.tuning.max_retry_ms;
        reading_.on_stall(now_ms, std::string(to_string(piece.status().code)), piece.status().message);
        drop_batches();
        return std::nullopt;
    }
    assert(piece->next > position_.next && piece->next <= batches_end_);
    work_bytes += piece->work_bytes;
    if (skipped_ == 0) skipped_since_ms_ = now_ms;
    skipped_ += piece->next - position_.next;
    position_ = {piece->next, std::max(position_.last_epoch, piece->header.epoch)};
    std::optional<Piece> sealed;
    if (!verdict.is_wanted) {
        relies_on_history_ = true;
        const CursorHistory* reached = track_.id() ? nullptr : history_.cursor_at(name(), position_);
        if (reached != nullptr) {
            track_ = CursorTrack({reached->cursor.next, reached->cursor.last_epoch});
            attach(reached->topic_id);
        }
    } else if (has_too_many_hops(*piece, route_.source.mesh_id)) {
        missed_ += piece->header.records;
        gap_ms_ = now_ms;
    } else if (piece->header.records != 0) {
        ratio_ = std::min(piece->plain_bytes / piece->body.size() + 1, kMaxExpectedRatio);
        sealed = seal(*piece, verdict.may_leave_gaps);
    }
    must_step_ = must_step_ || (is_fork && !track_.id());
    // Left-out records end a failure only if nothing remains to be sent, or each attempt would reset its pause.
    if (!sealed && !is_behind() && !owes_step(moment)) writing_.on_success();
    spent_bytes_ += piece->spent_bytes;
    if (spent_bytes_ == batches_.size()) drop_batches();
    return sealed;
}

std::optional<Offset> PartitionCopy::find_floor(const BatchPiece& piece) {
    const Offset base = piece.header.base_offset;
    Offset floor = floor_;
    if (route_.receiver.side == Side::system) return floor;
    const CopiedRange here{name().tag(), piece.header.epoch, base};
    for (const CopiedRange& each :
         {here, inherited_range(pair_->source_ancestors, index_, base), piece.extension.range_at_origin(1)}) {
        if (each.source != source_tag(pair_->target_id, index_)) continue;
        const std::optional<Offset> end = target_epochs_.end_of(each.epoch);
        if (!end) return std::nullopt;
        if (*end > each.first)
            floor = std::max(floor, base + std::min<std::uint64_t>(*end - each.first, piece.header.count));
    }
    const std::optional<ShippedLines> lines = lines_of(piece, *pair_, route_.source.mesh_id);
    if (!lines || lines->bytes.first >= lines->repeated_to) return floor;
    if (std::ranges::count(rejected_origins_, lines->bytes.source) != 0)
        return std::max(floor, end_of_received_lines(piece, *lines, history_));
    add_origin_to_ask(rejected_origins_, lines->bytes.source);
    start_over();
    return std::nullopt;
}

Piece PartitionCopy::seal(const BatchPiece& cut_records, bool may_leave_gaps) {
    if (!track_.id()) attach(history_.id_for_fork(name(), track_.fork(), position_.last_epoch));
    const OriginCursor to{position_.next, position_.last_epoch, missed_};
    const CursorStep step{
        route_.source.mesh_id, pair_->source, track_.id().value_or(TopicId{}), index_, track_.head(), to};
    BatchHeader header = cut_records.header;
    BatchExtension extension{std::nullopt, {}, step};
    // A shipped line begins its way in this mesh. Only that origin lets a receiver recognise it on a second route.
    const auto& origin = cut_records.extension.origin;
    const bool is_first_copy = !origin || origin->mesh_id.starts_with(kShippedSourcePrefix);
    if (header.records == 0)
        header.count = 1;
    else
        extension = extension_of_copy(is_first_copy ? BatchExtension{} : cut_records.extension, header.base_offset,
                                      header.base_offset, step);
    if (extension.origin && is_first_copy) {
        // A restored record keeps its name, since another copy of its mesh may send it too.
        const CopiedRange inherited = inherited_range(pair_->source_ancestors, index_, header.base_offset);
        extension.origin->source = inherited.source != 0 ? inherited.source : name().tag();
        extension.origin->epoch = inherited.source != 0 ? inherited.epoch : header.epoch;
    }
    std::string keys;
    if (extension.origin) limit_to_keys(*extension.origin, route_.link.keys, permitted_, may_leave_gaps, keys);
    extension.is_partial = is_partial_;
    extension.filters_tag = filters_tag_of(route_.link.keys);
    assert(is_partial_ || (route_.link.keys.empty() && permitted_.empty()));
    extension.lines = lines_of(cut_records, *pair_, route_.source.mesh_id);
    extension.term = relies_on_history_ ? history_.term() : 0;
    track_.on_step(to);
    relies_on_history_ = false;
    skipped_ = 0;
    must_step_ = false;
    ++pieces_in_flight_;
    return Piece{assemble_batch(header, encode_extension(extension), cut_records.body), to, header.records,
                 extension.range_at_origin(0).source};
}

void PartitionCopy::on_piece_reply(const Reply& reply, const OriginCursor& to, std::uint64_t origin) {
    assert(pieces_in_flight_ > 0);
    --pieces_in_flight_;
    if (const ErrorResponse* error = reply.error()) {
        if (error->status.code == ErrorCode::out_of_order_sequence && origin != 0 && origin != name().tag())
            add_origin_to_ask(rejected_origins_, origin);
        refused_ = error->next_offset.value_or(refused_);
        if (error->status.code == ErrorCode::not_authorized && error->next_offset && forbidden_ != refused_) {
            forbidden_ = refused_;
            return start_over();  // the copy may be able to leave the record out
        }
        return on_receiver_error(reply.now_ms, error->status);
    }
    writing_.on_success();
    // Another runner is ahead, or a clone has taken the cursor into its own history.
    if (std::get<ProduceResponse>(reply.body).duplicate) return start_over();
    track_.on_stored(to);
    audit_ms_ = std::min(audit_ms_, reply.now_ms + route_.tuning.audit_ms);
}

}  // namespace sedge::gateway::link
