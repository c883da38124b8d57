#include "node/gateway/link/partition/partition_copy.h"

#include <algorithm>
#include <utility>

#include "node/gateway/session/fetching.h"
#include "schema/util/format.h"
#include "schema/util/to_size.h"

namespace sedge::gateway::link {
namespace {

std::uint64_t offsets_between(Offset from, Offset end) { return end > from ? end - from : 0; }

// In a compacted topic, the records from before the link's start must not come by a second route: they would replace
// newer ones.
bool passes_records(const LinkRoute& route, const TopicPair& pair, const CopyStart& start,
                    const ReceiverHistory& history) {
    return !route.link.keys.empty() || (start.floor() > Offset{} && !pair.is_source_compacted) ||
           history.has_passed_records(pair.source_id, pair.source_ancestors);
}

}  // namespace

PartitionCopy::PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source)
    : route_(route),
      pair_(std::move(pair)),
      index_(source.partition),
      reading_(route.tuning),
      writing_(route.tuning),
      position_{source.start},
      leader_epoch_(source.epoch),
      beginning_(route, source_tag(pair_->source_id, index_), source) {
    // It was made between two rounds, so all its records were due.
    if (route.link.every_ms != 0 && index_.value >= pair_->older_partitions && pair_->source_ancestors.empty())
        beginning_.reset_first(Offset{});
    on_described(0, source);
}

bool PartitionCopy::may_act(Moment& moment) const {
    if (pair_->max_batch_bytes == too_large_for_bytes_ && reading_.due_ms() != 0 &&
        !moment.has_reached(too_large_until_ms_))
        return false;
    return index_.value < pair_->target_partitions && !pair_->has_rival && !pair_->growth.held_in(index_) &&
           moment.has_reached(std::max(reading_.due_ms(), writing_.due_ms()));
}

void PartitionCopy::on_disconnect() {
    if (pieces_in_flight_ != 0 || stage_ == Stage::probe || stage_ == Stage::start) start_over();
    if (route_.source.side == Side::system) lose_position();  // only its records show that it was put back
    has_caught_up_ = false;
    drop_batches();
    read_ahead_.clear();
    is_asking_ = false;
    audit_ms_ = 0;
    target_epochs_.forget();
}

void PartitionCopy::start_over() {
    ++round_;
    stage_ = Stage::cursor;
    is_asking_ = false;
    pieces_in_flight_ = 0;
    pair_->growth.release(index_);
    search_.reset();
    source_audit_.cancel();
    target_epochs_.forget();
    drop_batches();
    read_ahead_.clear();
}

void PartitionCopy::lose_position() {
    is_located_ = false;
    forbidden_.reset();
    start_over();
}

// --- The receiver's cursor ---

bool PartitionCopy::needs_audit(Moment& moment) const {
    return stage_ == Stage::records && (!is_behind() || is_gathering(need())) && pieces_in_flight_ == 0 &&
           (audited_doubts_ != pair_->target_doubts || moment.has_reached(audit_ms_));
}

RequestBody PartitionCopy::cursor_request() const {
    OriginHistoryRequest request{pair_->target, index_, {name().tag()}};
    for (const TopicAncestor& each : pair_->source_ancestors) request.sources.push_back(source_tag(each.id, index_));
    request.sources.insert(request.sources.end(), rejected_origins_.begin(), rejected_origins_.end());
    return request;
}

void PartitionCopy::on_cursor(const Reply& reply) {
    is_asking_ = false;
    if (const ErrorResponse* error = reply.error()) return on_receiver_error(reply.now_ms, error->status);
    ReceiverHistory fresh(std::get<OriginHistoryResponse>(reply.body));
    fresh.keep_own(route_, pair_->source_id, pair_->source_ancestors);
    // The floor may rest on the history too.
    if (fresh.term() != history_.term() && (relies_on_history_ || floor_ > position_.next)) is_located_ = false;
    const bool is_unchanged = std::exchange(history_, std::move(fresh)) == history_;
    if (!is_partial_ && passes_records(route_, *pair_, beginning_, history_)) is_located_ = false;
    if (!is_unchanged) writing_.on_success();  // an earlier piece, or another runner, has got through
    audit_ms_ = reply.now_ms + route_.tuning.audit_ms;
    const CursorHistory* known = track_.id() ? history_.find(name(), *track_.id()) : nullptr;
    const bool is_trusted = is_located_ && reply.now_ms < located_ms_ + route_.tuning.audit_ms;
    if (is_trusted && (track_.id() ? known != nullptr && known->cursor == track_.head() : is_unchanged)) {
        track_.on_stored(track_.head());
        stage_ = Stage::records;
        if (is_caught_up()) writing_.on_success();
    } else if (is_trusted && known != nullptr && known->cursor.last_epoch == position_.last_epoch &&
               known->cursor.next <= position_.next) {
        resume_at({known->cursor.next, known->cursor.last_epoch});
    } else {
        locate(reply.now_ms);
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

// --- Finding the position ---

void PartitionCopy::locate(std::uint64_t now_ms) {
    const auto inherited = history_.inherited_end(pair_->source_ancestors, index_);
    floor_ = inherited.value_or(Offset{});
    for (const TopicAncestor& each : pair_->target_ancestors) {
        if (each.id == pair_->source_id && each.mesh_id == route_.source.mesh_id)
            floor_ = std::max(floor_, each.end_of(index_).end);
    }
    gap_floor_ = std::max(floor_, inherited ? Offset{} : restored_end(pair_->source_ancestors, index_));
    std::vector<EpochEnd> known = history_.epochs_of(name().tag());
    if (known.empty()) return locate_without_cursor(now_ms);
    using Knowledge = HistorySearch::Knowledge;
    const Knowledge knowledge = history_.is_whole(name().tag()) ? Knowledge::whole : Knowledge::partial;
    const auto search = [this, known, knowledge] {
        search_.emplace(known, knowledge);
        searched_epoch_ = source_audit_.in_generation(leader_epoch_);
        sought_ = Sought::position;
        stage_ = Stage::probe;
    };
    if (route_.source.side != Side::system) return search();
    stage_ = Stage::audit;
    const bool has_all = route_.link.keys.empty() && !pair_->is_target_compacted && !history_.has_relayed();
    source_audit_.start(known.back().epoch, has_all,
                        [this, search](std::uint64_t later_ms, const auto& fork, Side side) {
                            if (fork.ok()) return *fork && begin_generation(later_ms, **fork) ? void() : search();
                            pair_->is_source_in_doubt |= fork.status().code == ErrorCode::unknown_topic;
                            reading_.on_error(later_ms, side, fork.status());
                            lose_position();
                        });
}

bool PartitionCopy::begin_generation(std::uint64_t now_ms, const ReadPosition& fork) {
    if (!source_audit_.begin_generation()) return false;
    reading_.on_success();
    beginning_.rule_out_early_gap();
    beginning_.reset_first({});
    start_ = {};
    end_ = fork.next + 1;  // so that the next fetch does not wait
    resume_at({fork.next, source_audit_.in_generation(fork.last_epoch)});
    located_ms_ = now_ms;
    return true;
}

void PartitionCopy::locate_without_cursor(std::uint64_t now_ms) {
    const bool is_continued = history_.inherited_end(pair_->source_ancestors, index_).has_value();
    const bool has_start = beginning_.has_floor(index_.value < pair_->older_partitions, is_continued);
    if (has_start && !beginning_.floor()) {
        if (auto search = beginning_.search(history_.epochs_of(name().tag()))) search_.emplace(std::move(*search));
        searched_epoch_ = leader_epoch_;
        sought_ = Sought::start;
        stage_ = search_ ? Stage::probe : Stage::start;
        return;
    }
    if (track_.id() && track_.sent() > beginning_.first())
        beginning_.reset_first(start_);  // the target was created anew
    floor_ = std::max(floor_, beginning_.floor().value_or(Offset{}));
    gap_floor_ = std::max(gap_floor_, floor_);
    // The last record that is not wanted tells the position's epoch.
    const Offset first = beginning_.first(), unwanted_end = std::min(floor_, end_);
    resume_at({unwanted_end > first ? Offset{unwanted_end.value - 1} : first});
    located_ms_ = now_ms;
    must_step_ = beginning_.floor() > first;
    if (floor_ == Offset{} || has_start) deletes_.on_empty_receiver(end_);
}

void PartitionCopy::on_probe(std::uint64_t now_ms, const FetchedPart& part, const BatchHeader* batch) {
    if (!search_) return;
    if (batch == nullptr && search_->probes_known_offset() && search_->next_probe() < part.end) {
        return reading_.on_error(now_ms, route_.source.side,
                                 {ErrorCode::not_leader, "the partition's leader does not know yet what is committed"});
    }
    reading_.on_success();
    batch == nullptr ? search_->on_no_batch() : search_->on_batch(*batch, part.end);
    if (const auto found = search_->found()) on_searched(now_ms, *found);
}

void PartitionCopy::on_searched(std::uint64_t now_ms, const HistorySearch::Found& found) {
    using Basis = HistorySearch::Basis;
    search_.reset();
    trusted_epoch_ = searched_epoch_;
    if (sought_ == Sought::start) {
        beginning_.on_searched(found.position.next);
        return locate_without_cursor(now_ms);
    }
    if (sought_ == Sought::confirmation) {
        stage_ = Stage::records;
        if (found.position.next < position_.next) lose_position();
        return;
    }
    if (found.basis == Basis::none && beginning_.forget_floor()) return locate_without_cursor(now_ms);
    ReadPosition position = found.position;
    // A leader never serves less than before in one epoch, unless its machine was resumed from a snapshot.
    const Epoch leading = route_.source.side == Side::system ? position.last_epoch : leader_epoch_;
    const auto is_ahead = [&](const EpochEnd& each) { return each.epoch == leading && each.end > end_; };
    if (position.last_epoch == leading && std::ranges::any_of(history_.epochs_of(name().tag()), is_ahead)) {
        if (begin_generation(now_ms, source_audit_.confirmed().value_or(position))) {
            if (source_audit_.confirmed()) return;
            ++missed_;  // no copy has told where the two part
            gap_ms_ = now_ms;
            return;
        }
        lose_position();
        return reading_.on_stall(now_ms, "source_rewound",
                                 formatted("partition {} of '{}' is older than its copy, as if its machine was resumed "
                                           "from a snapshot; restart the node that leads it",
                                           index_.value, pair_->source));
    }
    const CursorHistory* last = found.basis == Basis::unseen ? history_.cursor_before(name().tag(), position) : nullptr;
    if (found.basis == Basis::none || found.basis == Basis::unseen)
        position =
            last != nullptr ? ReadPosition{last->cursor.next, last->cursor.last_epoch} : ReadPosition{position.next};
    beginning_.rule_out_early_gap();
    resume_at(position);
    located_ms_ = now_ms;
    // The step tells the receiver that the cursor of this history's former mesh id has ended.
    must_step_ = found.basis == Basis::shared && !history_.has_cursor_of(name());
    const bool keeps_unsent = route_.link.keep_until_sent && !route_.is_pull();
    if (found.basis != Basis::guessed && (found.basis != Basis::unseen || last != nullptr || keeps_unsent)) return;
    ++missed_;  // or more, or none
    gap_ms_ = now_ms;
}

void PartitionCopy::resume_at(const ReadPosition& position) {
    const std::uint64_t missed_before = std::exchange(missed_, 0);
    if (position.next < track_.sent()) pair_->growth.start_over();
    position_ = position;
    track_ = CursorTrack(position);
    is_partial_ = !permitted_.empty() || passes_records(route_, *pair_, beginning_, history_);
    if (const CursorHistory* known = history_.cursor_at(name(), position)) attach(known->topic_id);
    relies_on_history_ = position.next != track_.head().next && !history_.epochs_of(name().tag()).empty();
    if (missed_before > missed_) deletes_.forget();
    skipped_ = 0;
    dropped_ = {};
    sent_when_described_ = {};
    rewound_records_.reset();
    has_caught_up_ = false;
    is_located_ = was_located_ = true;
    stage_ = Stage::records;
    if (is_caught_up()) writing_.on_success();
}

void PartitionCopy::attach(const TopicId& id) {
    track_.attach(id, history_.find(name(), id));
    missed_ += track_.head().missed;
}

// --- The source ---

void PartitionCopy::on_described(std::uint64_t now_ms, const PartitionInfo& source) {
    // A node whose leader is silent reports its own offsets, which may be old or 0.
    if (was_located_ && source.start > std::max({start_, batches_.empty() ? position_.next : batches_end_, gap_floor_}))
        gap_ms_ = now_ms;
    if (source.start > position_.next) too_large_until_ms_ = 0;
    start_ = std::max(start_, source.start);
    end_ = std::max(end_, source.stable_end.value_or(source.high_watermark));
    if (source.end > source.start)
        bytes_per_offset_ = std::max<std::uint64_t>(source.bytes / (source.end - source.start), 1);
    on_leader_epoch(source.epoch);
    if (route_.is_pull()) return;
    // The log may come back without what was sent, and only its own node knows the epoch of one without replicas.
    const bool lacks_sent = source.end < sent_when_described_;
    sent_when_described_ = track_.sent();
    if (is_located_ && (lacks_sent || !source.leader)) lose_position();
    if (source.leader)
        rewound_records_ = lacks_sent ? std::optional(offsets_between(source.start, source.end)) : std::nullopt;
}

void PartitionCopy::on_leader_epoch(Epoch epoch) {
    if (epoch == Epoch{} || std::exchange(leader_epoch_, epoch) == epoch) return;
    if (source_audit_.in_generation(epoch) != position_.last_epoch) lose_position();
}

std::optional<RequestBody> PartitionCopy::question() const {
    if (stage_ == Stage::start) {
        return ListOffsetsRequest{pair_->source,        index_, ListOffsetsRequest::At::time,
                                  beginning_.time_ms(), false,  Isolation::committed};
    }
    if (stage_ != Stage::records || !deletes_.needs_horizon()) return std::nullopt;
    return fetch_of(pair_->source, index_, end_, 1, 0);
}

void PartitionCopy::on_answer(const Reply& reply) {
    is_asking_ = false;
    if (const ErrorResponse* error = reply.error()) {
        drop_batches();
        pair_->is_source_in_doubt |= error->status.code == ErrorCode::unknown_topic;
        return reading_.on_error(reply.now_ms, route_.source.side, error->status);
    }
    if (const auto* listed = std::get_if<ListOffsetsResponse>(&reply.body)) {
        beginning_.on_listed(listed->offset);
        reading_.on_success();
        return locate(reply.now_ms);
    }
    if (!deletes_.on_horizon(std::get<FetchResponse>(reply.body).tombstone_horizon)) return;
    ++missed_;
    gap_ms_ = reply.now_ms;
}

Offset PartitionCopy::fetch_offset() const {
    if (search_) return search_->next_probe();
    return batches_.empty() ? std::max(position_.next, dropped_.end) : batches_end_;
}

CopyNeed PartitionCopy::need() const {
    if (reading_.is_failing()) return CopyNeed::retry;  // a long poll would not end the stall before it ends itself
    if (!route_.goes_at_once(pair_->priority) && !pair_->is_at_barrier) {
        if (goal_.round == route_.round && stage_ == Stage::records && batches_.empty() &&
            position_.next >= std::min(goal_.end, end_) && dropped_.end <= position_.next && !writing_.is_failing())
            return pieces_in_flight_ == 0 ? CopyNeed::next_round : CopyNeed::acknowledgements;
        // A round waits for records only where a fetch in each round would cost more.
        if (!route_.is_pull() || has_long_rounds(route_.link, route_.tuning)) return CopyNeed::fetch;
    }
    return is_behind() ? CopyNeed::fetch : CopyNeed::long_poll;
}

void PartitionCopy::on_fetched(std::uint64_t now_ms, const FetchedPart& part, Buffer batches) {
    is_asking_ = false;
    if (part.error != ErrorCode::ok) return on_source_error(now_ms, part);
    if (part.topic_id != pair_->source_id) {
        dropped_ = {};
        read_ahead_.clear();
        if (search_) lose_position();
        return on_source_error(now_ms, {ErrorCode::unknown_topic, "the topic '" + pair_->source + "' was replaced"});
    }
    if (stage_ == Stage::records && goal_.round != route_.round)
        goal_ = {route_.round, std::max(part.end, part.stable_end)};
    has_caught_up_ = stage_ == Stage::records && route_.goes_at_once(pair_->priority) &&
                     (!is_behind() || (has_caught_up_ && now_ms < caught_up_ms_ + route_.tuning.patience_ms));
    if (!is_behind()) caught_up_ms_ = now_ms;
    start_ = part.start;
    end_ = part.stable_end;
    lag_before_doubt_ = 0;
    if (stage_ == Stage::records && !confirm_gap(now_ms)) return;
    if (batches.empty()) return search_ ? on_probe(now_ms, part, nullptr) : reading_.on_success();
    source_audit_.stamp_generation(batches);
    const auto run = verify_run(batches, fetch_offset());
    if (!run.ok()) return reading_.on_error(now_ms, route_.source.side, run.status());
    if (search_) return on_probe(now_ms, part, &run->first);
    permitted_ = part.permitted;
    pair_->is_key_limited = !permitted_.empty();
    if (!permitted_.empty() && !is_partial_) return lose_position();
    if (continues_position(now_ms, run->first)) on_records(now_ms, *run, std::move(batches));
}

void PartitionCopy::on_source_error(std::uint64_t now_ms, const FetchedPart& part) {
    const bool is_out_of_range = part.error == ErrorCode::offset_out_of_range;
    // An error does not name the topic's id, so it may be about a topic that was created anew.
    if (is_out_of_range || part.error == ErrorCode::unknown_topic || part.error == ErrorCode::unknown_partition)
        pair_->is_source_in_doubt = true;
    const auto gap_end = end_of_gap(part.error, part.next_offset, fetch_offset());
    if (!is_out_of_range && !gap_end) return reading_.on_error(now_ms, route_.source.side, {part.error, part.message});
    if (search_) {
        !gap_end ? search_->on_no_batch() : is_out_of_range ? search_->on_start(*gap_end) : search_->on_damage();
        if (const auto found = search_->found()) on_searched(now_ms, *found);
        return;
    }
    if (!gap_end) {
        lag_before_doubt_ = lag_records();
        beginning_.reset_first({});
        start_ = end_ = {};
        reading_.on_error(now_ms, route_.source.side, {ErrorCode::not_leader, part.message});
        return lose_position();
    }
    dropped_ = {is_out_of_range ? *gap_end : dropped_.start, *gap_end};
    end_ = std::max(end_, dropped_.end + 1);  // so that the next fetch does not wait
}

// A response with the topic's id has come for the offset behind the dropped ones. False if the log has them after all.
bool PartitionCopy::confirm_gap(std::uint64_t now_ms) {
    const Dropped dropped = std::exchange(dropped_, {});
    if (dropped.end <= position_.next) return true;
    if (start_ < dropped.start) return false;
    const Offset first_missed = beginning_.has_lost_floor(position_.next, dropped.end)
                                    ? std::max(beginning_.first(), restored_end(pair_->source_ancestors, index_))
                                    : std::max(position_.next, gap_floor_);
    const std::uint64_t missed = offsets_between(first_missed, dropped.end);
    position_.next = dropped.end;
    missed_ += missed;
    if (missed != 0) gap_ms_ = now_ms;
    return true;
}

// A power cut with durability=os, an unclean election or an older disk gives offsets that were read to other records.
bool PartitionCopy::continues_position(std::uint64_t now_ms, const BatchHeader& first) {
    if (first.epoch < position_.last_epoch && first.records != 0) {
        reading_.on_error(now_ms, route_.source.side, {ErrorCode::not_leader, "the partition's log has changed"});
        lose_position();
        return false;
    }
    reading_.on_success();
    const bool is_new =
        position_.last_epoch != Epoch{} && first.epoch > position_.last_epoch && first.epoch != trusted_epoch_;
    if (!is_new || position_.next <= start_) return true;
    read_ahead_.clear();
    search_.emplace(std::vector<EpochEnd>{{position_.last_epoch, position_.next}}, HistorySearch::Knowledge::whole);
    searched_epoch_ = first.epoch;
    sought_ = Sought::confirmation;
    stage_ = Stage::probe;
    return false;
}

void PartitionCopy::on_records(std::uint64_t now_ms, const BatchRun& run, Buffer batches) {
    const std::uint64_t early_gap = beginning_.take_early_gap(position_.next, run.first.append_time_ms);
    if (early_gap != 0 && gap_floor_ == Offset{}) {
        missed_ += early_gap;
        gap_ms_ = now_ms;
    }
    // A restore may have taken the empty topic since it was described.
    if (beginning_.was_empty() && description_wanted_ == 0 && !history_.has_cursor_of(name()))
        description_wanted_ = pair_->description_wanted = pair_->descriptions_asked + 1;
    if (pair_->is_source_compacted && !has_caught_up_ && run.hole && run.end > gap_floor_)
        deletes_.on_hole(std::max(*run.hole, gap_floor_));
    read_ahead_.measure(batches.size(), run.end - position_.next);
    batches_ = std::move(batches);
    batches_end_ = run.end;
}

void PartitionCopy::drop_batches() {
    batches_ = Buffer();
    spent_bytes_ = 0;
    deletes_.on_hole(std::nullopt);
}

// --- Status ---

std::uint64_t PartitionCopy::unsent_bytes() const { return offsets_between(position_.next, end_) * bytes_per_offset_; }

CopyProgress PartitionCopy::progress() const {
    if (!was_located_) return {beginning_.first()};
    const Offset start = beginning_.floor().value_or(Offset{});
    const std::uint64_t missed =
        missed_ + offsets_between(std::max(batches_.empty() ? position_.next : batches_end_, gap_floor_), start_);
    if (rewound_records_) {
        const std::uint64_t unsent = std::min(end().value, std::max<std::uint64_t>(*rewound_records_, 1));
        return {beginning_.first(), start, Offset{end().value - unsent}, true, missed};
    }
    const Offset done = track_.is_settled() ? position_.next : std::min(track_.sent(), position_.next);
    return {beginning_.first(), start, std::max(done, floor_), track_.is_settled(), missed};
}

std::uint64_t PartitionCopy::lag_records() const {
    const Offset done = track_.is_settled() ? position_.next : std::min(track_.sent(), position_.next);
    return std::max(offsets_between(std::max({done, start_, floor_}), end_),
                    std::max(lag_before_doubt_, rewound_records_.value_or(0)));
}

void PartitionCopy::add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const {
    status.lag_records += lag_records();
    status.lag_bytes += lag_records() * bytes_per_offset_;
    keep_oldest(status.stall, reading_.stall(now_ms));
    keep_oldest(status.stall, writing_.stall(now_ms));
    keep_oldest(status.stall, target_epochs_.stall(now_ms));
    if (!was_located_) return;
    const Offset sent = std::min(track_.sent(), position_.next);
    // Retention goes by what the node has stored for a partition that is left out.
    if (is_located_) status.partitions.push_back({index_, sent, std::max(end_, sent)});
    const std::uint64_t missed = progress().missed;
    if (missed == 0) return;
    status.gaps.records += missed;
    const std::uint64_t found_ms = gap_ms_ != 0 ? wall_ms - std::min(wall_ms, now_ms - gap_ms_) : track_.gap_wall_ms();
    status.gaps.last_ms = std::max(status.gaps.last_ms, found_ms);
}

}  // namespace sedge::gateway::link
