#include "node/gateway/links/partition/partition_copy.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/session/read/fetching.h"

namespace sedge::gateway::link {
namespace {

// An empty batch takes one offset. If one offset were enough to cause another empty batch, two links in opposite
// directions would exchange them for ever.
constexpr std::uint64_t kMinPassedForStep = 2;

}  // namespace

PartitionCopy::PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source)
    : route_(route),
      pair_(std::move(pair)),
      index_(source.partition),
      reading_(route.tuning),
      writing_(route.tuning),
      position_{source.start},
      locator_(route, *pair_, source, {*this, source_, steps_, reading_}) {
    if (route.source.side != Side::far) former_end_.emplace();
    on_described(0, source);
}

bool PartitionCopy::may_act(Moment& moment) const {
    if (reading_.due_ms() != 0 && cutter_.awaits_limit(moment)) return false;
    return index_.value < pair_->target_partitions && !pair_->has_rival && !pair_->growth.held_in(index_) &&
           moment.has_reached(std::max(reading_.due_ms(), writing_.due_ms()));
}

void PartitionCopy::on_disconnect(bool is_watched) {
    if (steps_.in_flight() != 0 || stage() == Stage::probe || stage() == Stage::start) start_over();
    if (route_.source.side == Side::system) lose_position();  // only its records show that it was put back
    gaps_.has_caught_up = false;
    drop_batches();
    read_ahead_.clear();
    is_asking_ = false;
    if (!is_watched) audit_.due_ms = 0;
    cutter_.forget_target();
}

void PartitionCopy::start_over() {
    ++round_;
    locator_.start_over();
    is_asking_ = false;
    steps_.forget_flights();
    pair_->growth.release(index_);
    cutter_.forget_target();
    drop_batches();
    read_ahead_.clear();
}

void PartitionCopy::lose_position() {
    locator_.doubt();
    cutter_.forget_forbidden();
    start_over();
}

// --- The receiver's cursor ---

bool PartitionCopy::needs_audit(Moment& moment) const {
    return stage() == Stage::records && (!is_behind() || is_gathering(need())) && steps_.in_flight() == 0 &&
           (audit_.doubts != pair_->target_doubts || moment.has_reached(audit_.due_ms));
}

RequestBody PartitionCopy::cursor_request() const {
    OriginHistoryRequest request{pair_->target, index_, {steps_.name().tag()}};
    for (const TopicAncestor& each : pair_->source_ancestors) request.sources.push_back(source_tag(each.id, index_));
    request.sources.append_range(cutter_.origins());
    return request;
}

void PartitionCopy::on_cursor(const Reply& reply) {
    is_asking_ = false;
    if (const ErrorResponse* error = reply.error()) return on_receiver_error(reply.now_ms, error->status);
    const auto& response = std::get<OriginHistoryResponse>(reply.body);
    // The floor may rest on the history too.
    if (response.term != steps_.history().term() && (steps_.relies_on_history() || locator_.floor() > position_.next))
        locator_.doubt();
    const bool is_unchanged = steps_.on_history(response);
    if (!steps_.is_partial() && locator_.passes_records()) locator_.doubt();
    if (!is_unchanged) writing_.on_success();  // an earlier piece, or another runner, has got through
    audit_.due_ms = reply.now_ms + route_.tuning.audit_ms;
    const CursorHistory* known = track().id() ? steps_.history().find(steps_.name(), *track().id()) : nullptr;
    const bool is_trusted = locator_.is_trusted(reply.now_ms);
    if (is_trusted && (track().id() ? known != nullptr && known->cursor == track().head() : is_unchanged)) {
        steps_.on_stored(track().head());
        locator_.on_resumed();
        if (is_caught_up()) writing_.on_success();
    } else if (is_trusted && known != nullptr && known->cursor.last_epoch == position_.last_epoch &&
               known->cursor.next <= position_.next) {
        resume_at({known->cursor.next, known->cursor.last_epoch});
    } else {
        locator_.locate(reply.now_ms);
    }
}

void PartitionCopy::on_receiver_error(std::uint64_t now_ms, const Status& error) {
    // The last two may mean that the target is being restored, or has been.
    if (error.code == ErrorCode::unknown_topic || error.code == ErrorCode::unknown_partition ||
        error.code == ErrorCode::record_too_large || error.code == ErrorCode::busy ||
        error.code == ErrorCode::out_of_order_sequence)
        pair_->is_target_in_doubt = true;
    writing_.on_error(now_ms, route_.receiver.side, error);
    start_over();
}

void PartitionCopy::resume_at(const ReadPosition& position) {
    const std::uint64_t missed_before = steps_.missed();
    if (position.next < track().sent()) pair_->growth.start_over();
    position_ = position;
    steps_.start_at(position, locator_.passes_records());
    if (missed_before > steps_.missed()) gaps_.deletes.forget();
    gaps_.dropped_start = gaps_.dropped_end = {};
    gaps_.has_caught_up = false;
    source_.on_located();
    locator_.on_resumed();
    if (is_caught_up()) writing_.on_success();
}

// --- The source ---

void PartitionCopy::on_described(std::uint64_t now_ms, const PartitionInfo& source) {
    if (locator_.was_located() && source.start > std::max({source_.start(), fetched_end(), locator_.gap_floor()}))
        steps_.on_gap_seen(now_ms);
    if (source.start > position_.next) cutter_.on_record_dropped();
    source_.on_described(source);
    on_leader_epoch(source.epoch);
    if (route_.is_pull()) return;
    // The log may come back without what was sent, and only its own node knows the epoch of one without replicas.
    if ((source_.lacks_sent(source, track().sent()) || !source.leader) && locator_.is_located()) lose_position();
}

void PartitionCopy::on_leader_epoch(Epoch epoch) {
    if (!locator_.on_leader_epoch(epoch, position_)) lose_position();
}

std::optional<RequestBody> PartitionCopy::question() const {
    if (stage() == Stage::start) {
        return ListOffsetsRequest{
            pair_->source,       index_, ListOffsetsRequest::At::time, locator_.beginning().time_ms(), false,
            Isolation::committed};
    }
    if (stage() != Stage::records || !gaps_.deletes.needs_horizon()) return std::nullopt;
    return fetch_of(pair_->source, index_, source_.end(), 1, 0);
}

void PartitionCopy::on_answer(const Reply& reply) {
    is_asking_ = false;
    if (const ErrorResponse* error = reply.error()) {
        drop_batches();
        pair_->is_source_in_doubt |= error->status.code == ErrorCode::unknown_topic;
        return reading_.on_error(reply.now_ms, route_.source.side, error->status);
    }
    if (const auto* listed = std::get_if<ListOffsetsResponse>(&reply.body)) {
        locator_.beginning().on_listed(listed->offset);
        reading_.on_success();
        return locator_.locate(reply.now_ms);
    }
    if (gaps_.deletes.on_horizon(std::get<FetchResponse>(reply.body).tombstone_horizon))
        steps_.on_missed(reply.now_ms, 1);
}

Offset PartitionCopy::fetch_offset() const {
    if (stage() == Stage::probe) return locator_.next_probe();
    return run_.batches.empty() ? std::max(position_.next, gaps_.dropped_end) : run_.end;
}

CopyNeed PartitionCopy::need() const {
    if (reading_.is_failing()) return CopyNeed::retry;  // a long poll would not end the stall before it ends itself
    if (!route_.goes_at_once(pair_->priority) && !pair_->is_at_barrier) {
        if (goal_.round == route_.round && stage() == Stage::records && run_.batches.empty() &&
            position_.next >= std::min(goal_.end, source_.end()) && gaps_.dropped_end <= position_.next &&
            !writing_.is_failing())
            return steps_.in_flight() == 0 ? CopyNeed::next_round : CopyNeed::acknowledgements;
        // A round waits for records only where a fetch in each round would cost more.
        if (!route_.is_pull() || has_long_rounds(route_.link, route_.tuning)) return CopyNeed::fetch;
    }
    return is_behind() ? CopyNeed::fetch : CopyNeed::long_poll;
}

void PartitionCopy::on_fetched(std::uint64_t now_ms, const FetchedPart& part, Buffer batches) {
    is_asking_ = false;
    if (part.error != ErrorCode::ok) return on_source_error(now_ms, part);
    if (part.topic_id != pair_->source_id) {
        gaps_.dropped_start = gaps_.dropped_end = {};
        read_ahead_.clear();
        if (stage() == Stage::probe) lose_position();
        return on_source_error(now_ms, {ErrorCode::unknown_topic, "the topic '" + pair_->source + "' was replaced"});
    }
    if (!batches.empty()) {  // only then does a part name the permitted keys
        pair_->is_key_limited = !part.permitted.empty();
        if (steps_.on_permitted(part.permitted)) return lose_position();
    }
    if (stage() == Stage::records && goal_.round != route_.round)
        goal_ = {route_.round, std::max(part.end, part.stable_end)};
    gaps_.has_caught_up =
        stage() == Stage::records && route_.goes_at_once(pair_->priority) &&
        (!is_behind() || (gaps_.has_caught_up && now_ms < gaps_.caught_up_ms + route_.tuning.patience_ms));
    if (!is_behind()) gaps_.caught_up_ms = now_ms;
    source_.on_fetched(part);
    if (stage() == Stage::records && !confirm_gap(now_ms)) return;
    if (batches.empty())
        return stage() == Stage::probe ? locator_.on_probe(now_ms, part, nullptr) : reading_.on_success();
    locator_.stamp_generation(batches);
    const auto run = verify_run(batches, fetch_offset());
    if (!run.ok()) return reading_.on_error(now_ms, route_.source.side, run.status());
    if (stage() == Stage::probe) return locator_.on_probe(now_ms, part, &run->first);
    if (run->first.epoch < position_.last_epoch && run->first.records != 0) {
        reading_.on_error(now_ms, route_.source.side, {ErrorCode::not_leader, "the partition's log has changed"});
        return lose_position();
    }
    reading_.on_success();
    locator_.admits(run->first.epoch, position_) ? on_records(now_ms, *run, std::move(batches)) : read_ahead_.clear();
}

void PartitionCopy::on_source_error(std::uint64_t now_ms, const FetchedPart& part) {
    const bool is_out_of_range = part.error == ErrorCode::offset_out_of_range;
    // An error does not name the topic's id, so it may be about a topic that was created anew.
    if (is_out_of_range || part.error == ErrorCode::unknown_topic || part.error == ErrorCode::unknown_partition)
        pair_->is_source_in_doubt = true;
    const auto gap_end = end_of_gap(part.error, part.next_offset, fetch_offset());
    if (!is_out_of_range && !gap_end) return reading_.on_error(now_ms, route_.source.side, {part.error, part.message});
    if (stage() == Stage::probe) return locator_.on_probe_refused(now_ms, part.error, gap_end);
    if (!gap_end) {
        source_.assume({}, {}, lag_records());
        locator_.beginning().reset_first({});
        reading_.on_error(now_ms, route_.source.side, {ErrorCode::not_leader, part.message});
        return lose_position();
    }
    if (is_out_of_range) gaps_.dropped_start = *gap_end;
    gaps_.dropped_end = *gap_end;
    source_.expect_record_at(*gap_end);
}

// A response with the topic's id has come for the offset behind the dropped ones. False if the log has them after all.
bool PartitionCopy::confirm_gap(std::uint64_t now_ms) {
    const Offset start = std::exchange(gaps_.dropped_start, {}), end = std::exchange(gaps_.dropped_end, {});
    if (end <= position_.next) return true;
    if (source_.start() < start) return false;
    const Offset first_missed =
        locator_.beginning().has_lost_floor(position_.next, end)
            ? std::max(locator_.beginning().first(), restored_end(pair_->source_ancestors, index_))
            : std::max(position_.next, locator_.gap_floor());
    steps_.on_missed(now_ms, offsets_between(first_missed, end));
    position_.next = end;
    return true;
}

void PartitionCopy::on_records(std::uint64_t now_ms, const BatchRun& run, Buffer batches) {
    const std::uint64_t early_gap = locator_.beginning().take_early_gap(position_.next, run.first.append_time_ms);
    if (locator_.gap_floor() == Offset{}) steps_.on_missed(now_ms, early_gap);
    // A restore may have taken the empty topic since it was described.
    if (locator_.beginning().was_empty() && description_wanted_ == 0 && !steps_.history().has_cursor_of(steps_.name()))
        description_wanted_ = pair_->description_wanted = pair_->descriptions_asked + 1;
    if (pair_->is_source_compacted && !gaps_.has_caught_up && run.hole && run.end > locator_.gap_floor())
        gaps_.deletes.on_hole(std::max(*run.hole, locator_.gap_floor()));
    read_ahead_.measure(batches.size(), run.end - position_.next);
    run_ = {std::move(batches), 0, run.end};
}

void PartitionCopy::drop_batches() {
    run_ = {};
    gaps_.deletes.on_hole(std::nullopt);
}

// --- Pieces ---

bool PartitionCopy::has_piece(Moment& moment) const {
    if (stage() != Stage::records || (writing_.is_failing() && steps_.in_flight() != 0)) return false;
    if (gaps_.deletes.needs_horizon() || pair_->description_known < description_wanted_) return false;
    const bool is_due = run_.batches.empty() ? owes_step(moment) : knows_former_end();
    return is_due && may_act(moment) && cutter_.is_ready(moment);
}

bool PartitionCopy::owes_step(Moment& moment) const {
    const OriginCursor& head = track().head();
    if (head.covers({position_.next, position_.last_epoch})) return false;
    if (steps_.is_urgent() && position_.next >= locator_.floor()) return true;
    if (is_behind() && !is_gathering(need())) return false;
    // A new cursor tells the receiver that this mesh may have lost writes, so it repeats its winners (winners.h).
    if (pair_->is_source_compacted && !track().id() && remote_kind_of(route_.link) == RemoteKind::sedge) return true;
    // The link is about to hang up, and then forgets its position in Kafka.
    const std::uint64_t passed = steps_.passed_offsets();
    if (is_gathering(need()) && has_long_rounds(route_.link, route_.tuning) &&
        passed >= (route_.source.side == Side::system ? 1 : kMinPassedForStep))
        return true;
    return steps_.missed() > head.missed ||
           (passed >= kMinPassedForStep && moment.has_reached(steps_.passed_since_ms() + route_.tuning.advance_ms));
}

std::optional<Piece> PartitionCopy::take_piece(std::uint64_t now_ms, std::uint64_t max_bytes,
                                               std::uint64_t& work_bytes) {
    assert(stage() == Stage::records && run_.spent_bytes <= run_.batches.size());
    Moment moment(now_ms);
    if (run_.batches.empty() || (steps_.is_urgent() && owes_step(moment))) return steps_.seal({}, position_, {});

    // A step of one offset shows the receiver that the cursor goes back, so it repeats its winners (winners.h).
    const bool is_fork = pair_->is_source_compacted && !track().id() && position_.next == track().fork().next &&
                         steps_.history().has_cursor_of(steps_.name());
    if (former_end_ && former_end_->next <= done()) former_end_ = ReadPosition{};
    const Offset former_end = former_end_.value_or(ReadPosition{}).next;
    const Offset until = is_fork ? position_.next + 1 : former_end > position_.next ? former_end : Offset{UINT64_MAX};
    const PieceCutter::Cut cut = cutter_.cut(now_ms,
                                             {ByteView(run_.batches).subspan(run_.spent_bytes), position_.next, until,
                                              locator_.floor(), max_bytes, writing_.is_failing()},
                                             steps_);
    switch (cut.obstacle) {
        case PieceCutter::Obstacle::none: break;
        case PieceCutter::Obstacle::target_epochs: return std::nullopt;
        case PieceCutter::Obstacle::history: start_over(); return std::nullopt;
        case PieceCutter::Obstacle::barrier:
            drop_batches();  // they would take the memory in which the older partitions must be read
            read_ahead_.clear();
            return std::nullopt;
        case PieceCutter::Obstacle::too_large:
            reading_.on_stall(now_ms, std::string(to_string(cut.why.code)), cut.why.message);
            drop_batches();
            return std::nullopt;
    }
    work_bytes += cut.piece.work_bytes;
    if (cut.needs_step) steps_.set_urgent(true);
    std::optional<Piece> sealed = pass(now_ms, cut);
    if (is_fork && !track().id()) steps_.set_urgent(true);
    // Left-out records end a failure only if nothing remains to be sent, or each attempt would reset its pause.
    if (!sealed && !is_behind() && !owes_step(moment)) writing_.on_success();
    run_.spent_bytes += cut.piece.spent_bytes;
    if (run_.spent_bytes == run_.batches.size()) drop_batches();
    return sealed;
}

// Moves the position behind the cut, and seals its records if they are wanted.
std::optional<Piece> PartitionCopy::pass(std::uint64_t now_ms, const PieceCutter::Cut& cut) {
    const BatchPiece& piece = cut.piece;
    assert(piece.next > position_.next && piece.next <= run_.end);
    steps_.on_passed(now_ms, piece.next - position_.next);
    position_ = {piece.next, std::max(position_.last_epoch, piece.header.epoch)};
    if (!cut.verdict.is_wanted) {
        steps_.on_passed_received(position_);
    } else if (has_too_many_hops(piece, route_.source.mesh_id)) {
        steps_.on_missed(now_ms, piece.header.records);
    } else if (piece.header.records != 0) {
        cutter_.on_sealed(piece);
        // The former disk has had neither the keys that have returned, nor a later epoch.
        const bool is_repeated = former_end_ && piece.header.base_offset >= steps_.passed_end() &&
                                 piece.next <= former_end_->next && piece.header.epoch <= former_end_->last_epoch;
        if (!is_repeated) records_end_ = piece.next;
        return steps_.seal(piece, position_, {cut.verdict.may_leave_gaps, is_repeated});
    }
    return std::nullopt;
}

void PartitionCopy::on_piece_reply(const Reply& reply, const OriginCursor& to, std::uint64_t origin) {
    assert(steps_.in_flight() > 0);
    steps_.on_reply();
    if (const ErrorResponse* error = reply.error()) {
        if (cutter_.on_rejected(*error, origin != steps_.name().tag() ? origin : 0)) return start_over();
        return on_receiver_error(reply.now_ms, error->status);
    }
    writing_.on_success();
    // Another runner is ahead, or a clone has taken the cursor into its own history.
    if (std::get<ProduceResponse>(reply.body).duplicate) return start_over();
    steps_.on_stored(to);
    audit_.due_ms = std::min(audit_.due_ms, reply.now_ms + route_.tuning.audit_ms);
}

// --- Status ---

std::uint64_t PartitionCopy::unsent_bytes() const {
    return offsets_between(position_.next, source_.end()) * source_.bytes_per_offset();
}

CopyProgress PartitionCopy::progress() const {
    const Offset first = locator_.beginning().first();
    if (!locator_.was_located()) return {first};
    const Offset start = locator_.beginning().floor().value_or(Offset{});
    const std::uint64_t missed =
        steps_.missed() + offsets_between(std::max(fetched_end(), locator_.gap_floor()), source_.start());
    if (const auto& rewound = source_.rewound_records()) {
        const std::uint64_t unsent = std::min(end().value, std::max<std::uint64_t>(*rewound, 1));
        return {first, start, Offset{end().value - unsent}, true, missed};
    }
    // The copy has not read the records below its floor, such as those that the source's ancestor has sent.
    const Offset sent = std::max(done(), locator_.floor());
    const bool has_read = position_.next >= sent && position_.last_epoch != Epoch{};
    const ReadPosition pulled = former_end_ && former_end_->next > sent
                                    ? *former_end_
                                    : ReadPosition{sent, has_read ? position_.last_epoch : locator_.leader_epoch()};
    return {first, start, sent, track().is_settled(), missed, pulled, records_end_};
}

std::uint64_t PartitionCopy::lag_records() const { return source_.lag_from(std::max(done(), locator_.floor())); }

void PartitionCopy::add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const {
    status.lag_records += lag_records();
    status.lag_bytes += lag_records() * source_.bytes_per_offset();
    keep_oldest(status.stall, reading_.stall(now_ms));
    keep_oldest(status.stall, writing_.stall(now_ms));
    keep_oldest(status.stall, cutter_.stall(now_ms));
    if (!locator_.was_located()) return;
    const Offset sent = std::min(track().sent(), position_.next);
    // Retention goes by what the node has stored for a partition that is left out.
    if (locator_.is_located()) status.partitions.push_back({index_, sent, std::max(source_.end(), sent)});
    const std::uint64_t missed = progress().missed;
    if (missed == 0) return;
    status.gaps.records += missed;
    status.gaps.last_ms = std::max(status.gaps.last_ms, steps_.last_gap_wall_ms(now_ms, wall_ms));
}

}  // namespace sedge::gateway::link
