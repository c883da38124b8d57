#include "node/gateway/link/partition_copy.h"

#include <algorithm>
#include <utility>

#include "node/gateway/session/fetching.h"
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

// No receiver takes such records. Besides `via`, they have left their origin and this source.
bool has_too_many_hops(const BatchPiece& piece, std::string_view source_mesh) {
    return extension_of_copy(piece.extension, {}, {}, {source_mesh}).via.size() + 2 > limits::kMaxCopyHops;
}

std::uint64_t offsets_between(Offset from, Offset end) { return end > from ? end - from : 0; }

}  // namespace

Result<BatchRun> verify_run(ByteView batches, Offset wanted) {
    BatchRun run;
    const SharedBytes frame(nullptr, batches);
    BatchCursor cursor({&frame, 1});
    for (bool is_first = true; cursor.next(); is_first = false) {
        const BatchHeader& header = cursor.header();
        const bool is_in_place =
            is_first ? header.base_offset <= wanted && wanted < header.end_offset() : header.base_offset == run.end;
        if (!is_in_place || header.is_lost)
            return Status{ErrorCode::corrupt_batch, "a fetch has returned other offsets than were requested"};
        if (is_first) run.first = header;
        run.end = header.end_offset();
    }
    if (!cursor.status().ok()) return cursor.status();
    return run;
}

PartitionCopy::PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source)
    : route_(route),
      pair_(std::move(pair)),
      index_(source.partition),
      reading_(route.tuning),
      writing_(route.tuning),
      position_{source.start},
      first_offset_(source.start),
      may_have_early_gap_(source.start > Offset{} && source.start < source.high_watermark) {
    on_described(0, source);
}

bool PartitionCopy::may_act(Moment& moment) const {
    if (pair_->max_batch_bytes == too_large_for_bytes_ && !moment.has_reached(too_large_until_ms_)) return false;
    return index_.value < pair_->target_partitions &&
           moment.has_reached(std::max(reading_.due_ms(), writing_.due_ms()));
}

void PartitionCopy::on_disconnect() {
    if (pieces_in_flight_ != 0 || stage_ == Stage::probe) start_over();
    drop_batches();
    read_ahead_.clear();
    is_asking_ = false;
    audit_ms_ = 0;
}

void PartitionCopy::start_over() {
    ++round_;
    stage_ = Stage::cursor;
    is_asking_ = false;
    pieces_in_flight_ = 0;
    drop_batches();
    read_ahead_.clear();
}

// --- The receiver's cursor ---

bool PartitionCopy::needs_audit(Moment& moment) const {
    return stage_ == Stage::records && !is_behind() && pieces_in_flight_ == 0 && moment.has_reached(audit_ms_);
}

void PartitionCopy::on_cursor(const Reply& reply) {
    is_asking_ = false;
    if (const ErrorResponse* error = reply.error()) return on_receiver_error(reply.now_ms, error->status);
    OriginCursor cursor;
    for (const OriginInfo& origin : std::get<OriginCursorsResponse>(reply.body).origins) {
        if (origin.mesh_id != route_.source.mesh_id || origin.topic_id != pair_->source_id ||
            origin.partition != index_)
            continue;
        cursor = origin.cursor;
        stored_gap_wall_ms_ = origin.gap_ms;
    }
    const bool is_blank = cursor == OriginCursor{};
    if (is_blank && stored_ && *stored_ != cursor) first_offset_ = start_;  // the target was created anew
    if (!is_blank) may_have_early_gap_ = false;
    if (stored_ != cursor) writing_.on_success();  // an earlier piece, or another runner, has got through
    if (cursor != head_) {
        position_ = {is_blank ? first_offset_ : cursor.next, cursor.last_epoch};
        missed_ = cursor.missed;
        skipped_ = 0;
        trusted_epoch_ = confirmed_epoch_ = {};
        dropped_ = {};
    }
    stored_ = head_ = cursor;
    audit_ms_ = reply.now_ms + route_.tuning.audit_ms;
    if (!is_behind() && missed_ == head_.missed) writing_.on_success();
    stage_ = Stage::records;
    // Behind the end no batch would show that the source has lost records and given their offsets to others.
    if (!is_behind() && leader_epoch_ > std::max(position_.last_epoch, trusted_epoch_)) begin_search();
    // Another runner has read from a leader that no description has shown. A probe finds a batch of its epoch.
    if (position_.last_epoch > leader_epoch_ && position_.next == end_) begin_search();
}

void PartitionCopy::on_receiver_error(std::uint64_t now_ms, const Status& error) {
    if (error.code == ErrorCode::unknown_topic || error.code == ErrorCode::unknown_partition ||
        error.code == ErrorCode::record_too_large)
        pair_->is_target_in_doubt = true;
    writing_.on_error(now_ms, route_.receiver.side, error);
    start_over();
}

// --- The source ---

void PartitionCopy::on_described(std::uint64_t now_ms, const PartitionInfo& source) {
    const std::uint64_t missed_before = missed();
    // A node whose leader is silent reports its own offsets, which may be old or 0.
    start_ = std::max(start_, source.start);
    end_ = std::max(end_, source.stable_end.value_or(source.high_watermark));
    if (source.end > source.start)
        bytes_per_offset_ = std::max<std::uint64_t>(source.bytes / (source.end - source.start), 1);
    if (missed() > missed_before) gap_ms_ = now_ms;
    on_leader_epoch(source.epoch);
}

void PartitionCopy::on_leader_epoch(Epoch epoch) {
    if (epoch <= leader_epoch_) return;
    leader_epoch_ = epoch;
    if (epoch > position_.last_epoch) audit_ms_ = 0;
}

Offset PartitionCopy::fetch_offset() const {
    if (stage_ != Stage::probe) return batches_.empty() ? std::max(position_.next, dropped_.end) : batches_end_;
    // The last offset that was read settles the usual case: the log is unchanged.
    if (search_high_ == position_.next) return Offset{search_high_.value - 1};
    return search_low_ + (search_high_ - search_low_) / 2;
}

void PartitionCopy::on_fetched(std::uint64_t now_ms, const FetchedPart& part, Buffer batches) {
    is_asking_ = false;
    if (part.error != ErrorCode::ok) return on_source_error(now_ms, part);
    if (part.topic_id != pair_->source_id) {
        dropped_ = {};
        read_ahead_.clear();
        if (stage_ == Stage::probe) begin_search();
        return on_source_error(now_ms, {ErrorCode::unknown_topic, "the topic '" + pair_->source + "' was replaced"});
    }
    start_ = part.start;
    end_ = part.stable_end;
    if (stage_ == Stage::records && !confirm_gap(now_ms)) return;
    if (batches.empty()) {
        if (stage_ == Stage::probe) return on_probe(now_ms, part, nullptr);
        return reading_.on_success();
    }
    const auto run = verify_run(batches, fetch_offset());
    if (!run.ok()) return reading_.on_error(now_ms, route_.source.side, run.status());
    if (stage_ == Stage::probe) return on_probe(now_ms, part, &run->first);
    on_records(now_ms, run->first, run->end, std::move(batches));
}

void PartitionCopy::on_source_error(std::uint64_t now_ms, const FetchedPart& part) {
    const bool is_out_of_range = part.error == ErrorCode::offset_out_of_range;
    // An error does not name the topic's id, so it may be about a topic that was created anew.
    if (is_out_of_range || part.error == ErrorCode::unknown_topic || part.error == ErrorCode::unknown_partition)
        pair_->is_source_in_doubt = true;
    const Offset asked = fetch_offset();
    const auto gap_end = end_of_gap(part.error, part.next_offset, asked);
    if (!is_out_of_range && !gap_end) return reading_.on_error(now_ms, route_.source.side, {part.error, part.message});
    if (stage_ == Stage::probe)
        return gap_end ? narrow_search(asked + 1, search_high_) : narrow_search(search_low_, asked);
    if (!gap_end) {
        dropped_ = {};
        return begin_search();
    }
    dropped_ = {is_out_of_range ? *gap_end : dropped_.start, *gap_end};
    end_ = std::max(end_, dropped_.end + 1);  // so that the next fetch does not wait
}

// A response with the topic's id has come for the offset behind the dropped ones. False if the log has them after all.
bool PartitionCopy::confirm_gap(std::uint64_t now_ms) {
    const Dropped dropped = std::exchange(dropped_, {});
    if (dropped.end <= position_.next) return true;
    if (start_ < dropped.start) return false;
    missed_ += dropped.end - position_.next;
    position_.next = dropped.end;
    gap_ms_ = now_ms;
    return true;
}

void PartitionCopy::on_records(std::uint64_t now_ms, const BatchHeader& first, Offset end, Buffer batches) {
    const bool is_rewound =
        first.epoch < position_.last_epoch || (first.epoch == head_.last_epoch && position_.next < head_.next);
    if (is_rewound && first.records != 0) {
        start_over();  // the target may have been deleted
        return reading_.on_stall(now_ms, "source_rewound",
                                 "partition " + std::to_string(index_.value) + " of '" + pair_->source +
                                     "' is older than its copy, as if its disk was put back; the link continues if "
                                     "the source topic is created anew, or the target is deleted");
    }
    reading_.on_success();
    if (position_.last_epoch != Epoch{} && first.epoch > std::max(position_.last_epoch, trusted_epoch_)) {
        begin_search();
        searched_epoch_ = first.epoch;
        if (stage_ == Stage::probe) return;
    }
    // If the oldest record is younger than the link, the records before it may have been due, too.
    const std::uint64_t created_ms = route_.link.created_ms;
    if (std::exchange(may_have_early_gap_, false) && position_.next == first_offset_ && created_ms != 0 &&
        first.append_time_ms > created_ms) {
        missed_ += std::exchange(first_offset_, {}).value;
        gap_ms_ = now_ms;
    }
    confirmed_epoch_ = leader_epoch_;
    read_ahead_.measure(batches.size(), end - position_.next);
    batches_ = std::move(batches);
    batches_end_ = end;
}

void PartitionCopy::drop_batches() {
    batches_ = Buffer();
    spent_bytes_ = 0;
}

// --- Finding where the source's log differs from what was read ---
//
// A power cut with durability=os, or an unclean election, gives offsets that were read to other records. Leader epochs
// never fall within a log, so those records begin at the first batch whose epoch is above the one that was read last.

void PartitionCopy::begin_search() {
    read_ahead_.clear();
    searched_epoch_ = {};
    search_low_ = {};
    search_high_ = position_.next;
    if (search_high_ > search_low_) stage_ = Stage::probe;
}

void PartitionCopy::on_probe(std::uint64_t now_ms, const FetchedPart& part, const BatchHeader* batch) {
    const Offset asked = fetch_offset();
    if (batch == nullptr && asked < part.end) {
        return reading_.on_error(now_ms, route_.source.side,
                                 {ErrorCode::not_leader, "the partition's leader does not know yet what is committed"});
    }
    reading_.on_success();
    if (batch == nullptr) return narrow_search(search_low_, asked);
    if (batch->epoch == position_.last_epoch) leader_epoch_ = std::max(leader_epoch_, batch->epoch);
    if (batch->epoch > position_.last_epoch) return narrow_search(search_low_, batch->base_offset);
    narrow_search(batch->end_offset(), search_high_);
}

void PartitionCopy::narrow_search(Offset low, Offset high) {
    search_low_ = low;
    search_high_ = high;
    if (low < high) return;
    stage_ = Stage::records;
    if (high < position_.next) {
        const bool is_pending = parting_ && stored_ && stored_->last_epoch <= parting_->last_epoch;
        parting_ = {is_pending ? std::min(high, parting_->next) : high, position_.last_epoch};
    }
    position_.next = high;
    trusted_epoch_ = searched_epoch_;
    confirmed_epoch_ = leader_epoch_;
}

// --- Pieces ---

bool PartitionCopy::has_piece(Moment& moment) const {
    if (stage_ != Stage::records || (writing_.is_failing() && pieces_in_flight_ != 0)) return false;
    return (!batches_.empty() || owes_step(moment)) && may_act(moment);
}

bool PartitionCopy::owes_step(Moment& moment) const {
    if (is_behind() || head_.covers({position_.next, position_.last_epoch})) return false;
    return missed_ > head_.missed ||
           (skipped_ >= kMinSkippedForStep && moment.has_reached(skipped_since_ms_ + route_.tuning.advance_ms));
}

Result<BatchPiece> PartitionCopy::cut(std::uint64_t max_bytes) const {
    const std::uint64_t limit = pair_->max_batch_bytes - kVersion2HeaderBytes;
    const ByteView unspent = ByteView(batches_).subspan(spent_bytes_);
    // A far node has cut already, and its holes may stand for records that it has left out.
    CutRules rules{to_size(std::min({max_bytes, limit, writing_.is_failing() ? kTrialPieceBytes : limit})),
                   route_.codec(), route_.receiver.mesh_id, ratio_, !route_.is_pull()};
    auto piece = cut_piece(unspent, position_.next, rules);
    if (piece.ok() && piece->body.size() > limit && rules.codec != Codec::zstd) {
        rules.codec = Codec::zstd;  // the source may hold the record only because it is compressed
        piece = cut_piece(unspent, position_.next, rules);
    }
    if (!piece.ok() || kBatchHeaderBytes + piece->body.size() <= pair_->max_batch_bytes) return piece;
    return Status{ErrorCode::record_too_large,
                  "the record at offset " + std::to_string(piece->header.base_offset.value) + " of partition " +
                      std::to_string(index_.value) + " needs " +
                      std::to_string(kBatchHeaderBytes + piece->body.size()) + " bytes; raise max_batch_bytes of '" +
                      pair_->target + "' in " + name_of(route_.receiver.side)};
}

std::optional<Piece> PartitionCopy::take_piece(std::uint64_t now_ms, std::uint64_t max_bytes,
                                               std::uint64_t& work_bytes) {
    if (batches_.empty()) return seal({});
    const auto piece = cut(max_bytes);
    if (!piece.ok()) {
        pair_->is_limit_too_low = true;
        too_large_for_bytes_ = pair_->max_batch_bytes;
        too_large_until_ms_ = now_ms + kTooLargeRetries * route_.tuning.max_retry_ms;
        reading_.on_stall(now_ms, std::string(to_string(piece.status().code)), piece.status().message);
        drop_batches();
        return std::nullopt;
    }
    work_bytes += piece->work_bytes;
    if (skipped_ == 0) skipped_since_ms_ = now_ms;
    skipped_ += piece->next - position_.next;
    position_ = {piece->next, std::max(position_.last_epoch, piece->header.epoch)};
    leader_epoch_ = std::max(leader_epoch_, piece->header.epoch);
    std::optional<Piece> sealed;
    if (has_too_many_hops(*piece, route_.source.mesh_id)) {
        missed_ += piece->header.records;
        gap_ms_ = now_ms;
    } else if (piece->header.records != 0) {
        ratio_ = std::min(piece->plain_bytes / piece->body.size() + 1, kMaxExpectedRatio);
        sealed = seal(*piece);
    } else if (!is_behind()) {
        writing_.on_success();
    }
    spent_bytes_ += piece->spent_bytes;
    if (spent_bytes_ == batches_.size()) drop_batches();
    return sealed;
}

Piece PartitionCopy::seal(const BatchPiece& cut_records) {
    const OriginCursor to{position_.next, position_.last_epoch, missed_};
    const CursorStep step{route_.source.mesh_id, pair_->source, pair_->source_id, index_, head_, to};
    BatchHeader header = cut_records.header;
    BatchExtension extension{std::nullopt, {}, step};
    if (header.records == 0)
        header.count = 1;
    else
        extension = extension_of_copy(cut_records.extension, header.base_offset, header.base_offset, step);
    head_ = to;
    skipped_ = 0;
    ++pieces_in_flight_;
    return Piece{assemble_batch(header, encode_extension(extension), cut_records.body), to, header.records};
}

void PartitionCopy::on_piece_reply(const Reply& reply, const OriginCursor& to) {
    --pieces_in_flight_;
    if (const ErrorResponse* error = reply.error()) return on_receiver_error(reply.now_ms, error->status);
    writing_.on_success();
    if (!stored_ || !stored_->covers(to)) stored_ = to;
    audit_ms_ = std::min(audit_ms_, reply.now_ms + route_.tuning.audit_ms);
    if (std::get<ProduceResponse>(reply.body).duplicate) start_over();  // another runner is ahead
}

// --- Status ---

std::uint64_t PartitionCopy::unsent_bytes() const { return offsets_between(position_.next, end_) * bytes_per_offset_; }

std::uint64_t PartitionCopy::lag_records() const {
    const Offset done = stored_ && *stored_ != head_ ? std::min(stored_->next, position_.next) : position_.next;
    return offsets_between(std::max(done, start_), end_);
}

std::uint64_t PartitionCopy::missed() const {
    if (!stored_) return 0;
    return missed_ + offsets_between(batches_.empty() ? position_.next : batches_end_, start_);
}

// False while the offsets below the cursor may hold other records than those that were copied.
bool PartitionCopy::is_confirmed(const OriginCursor& cursor) const {
    if (cursor == OriginCursor{}) return true;
    if (cursor.last_epoch >= leader_epoch_)
        return cursor.last_epoch == leader_epoch_ && cursor.next <= std::min(position_.next, end_);
    return std::max(position_.last_epoch, confirmed_epoch_) >= leader_epoch_;
}

void PartitionCopy::add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const {
    status.lag_records += lag_records();
    status.lag_bytes += lag_records() * bytes_per_offset_;
    keep_oldest(status.stall, reading_.stall(now_ms));
    keep_oldest(status.stall, writing_.stall(now_ms));
    if (!stored_) return;
    Offset sent = *stored_ == OriginCursor{} ? first_offset_ : std::min(stored_->next, position_.next);
    if (parting_ && stored_->last_epoch <= parting_->last_epoch) sent = std::min(sent, parting_->next);
    // Retention holds all of a partition that is left out.
    if (is_confirmed(*stored_)) status.partitions.push_back({index_, sent, std::max(end_, sent)});
    if (missed() == 0) return;
    status.gaps.records += missed();
    const std::uint64_t found_ms = gap_ms_ != 0 ? wall_ms - std::min(wall_ms, now_ms - gap_ms_) : stored_gap_wall_ms_;
    status.gaps.last_ms = std::max(status.gaps.last_ms, found_ms);
}

}  // namespace sedge::gateway::link
