#include "node/gateway/links/partition/copy_locator.h"

#include <algorithm>
#include <utility>

#include "schema/support/format.h"

namespace sedge::gateway::link {

CopyLocator::CopyLocator(const LinkRoute& route, TopicPair& pair, const PartitionInfo& source, Parts parts)
    : route_(route),
      pair_(pair),
      index_(source.partition),
      parts_(parts),
      beginning_(route, tag_, source),
      leader_epoch_(source.epoch) {
    // It was made between two rounds, so all its records were due.
    if (route.link.every_ms != 0 && index_.value >= pair.older_partitions && pair.source_ancestors.empty())
        beginning_.reset_first(Offset{});
}

void CopyLocator::start_over() {
    stage_ = CopyStage::cursor;
    search_.reset();
    audit_.cancel();
}

void CopyLocator::on_resumed() {
    is_located_ = was_located_ = true;
    stage_ = CopyStage::records;
}

// In a compacted topic, the records from before the link's start must not come by a second route: they would replace
// newer ones.
bool CopyLocator::passes_records() const {
    return !route_.keys().empty() || (beginning_.floor() > Offset{} && !pair_.is_source_compacted) ||
           history().has_passed_records(pair_.source_id, pair_.source_ancestors);
}

void CopyLocator::search(HistorySearch search, Sought sought, Epoch epoch) {
    search_.emplace(std::move(search));
    sought_ = sought;
    searched_epoch_ = epoch;
    stage_ = CopyStage::probe;
}

void CopyLocator::found_at(std::uint64_t now_ms, const ReadPosition& position) {
    parts_.owner.resume_at(position);
    located_ms_ = now_ms;
}

void CopyLocator::locate(std::uint64_t now_ms) {
    const auto inherited = history().inherited_end(pair_.source_ancestors, index_);
    floor_ = inherited.value_or(Offset{});
    for (const TopicAncestor& each : pair_.target_ancestors) {
        if (each.id == pair_.source_id && each.mesh_id == route_.source.mesh_id)
            floor_ = std::max(floor_, each.end_of(index_).end);
    }
    gap_floor_ = std::max(floor_, inherited ? Offset{} : restored_end(pair_.source_ancestors, index_));

    const std::vector<EpochEnd> known = history().epochs_of(tag_);
    if (known.empty()) return locate_without_cursor(now_ms);
    using Knowledge = HistorySearch::Knowledge;
    const Knowledge knowledge = history().is_whole(tag_) ? Knowledge::whole : Knowledge::partial;
    const auto begin = [this, known, knowledge] {
        search({known, knowledge}, Sought::position, audit_.in_generation(leader_epoch_));
    };
    if (route_.source.side != Side::system) return begin();
    stage_ = CopyStage::audit;
    const bool has_all = route_.link.keys.empty() && !pair_.is_target_compacted && !history().has_relayed();
    audit_.start(known.back().epoch, has_all, [this, begin](std::uint64_t later_ms, const auto& fork, Side side) {
        if (fork.ok()) return *fork && begin_generation(later_ms, **fork) ? void() : begin();
        pair_.is_source_in_doubt |= fork.status().code == ErrorCode::unknown_topic;
        parts_.reading.on_error(later_ms, side, fork.status());
        parts_.owner.lose_position();
    });
}

bool CopyLocator::begin_generation(std::uint64_t now_ms, const ReadPosition& fork) {
    if (!audit_.begin_generation()) return false;
    parts_.reading.on_success();
    beginning_.rule_out_early_gap();
    beginning_.reset_first({});
    parts_.source.assume({}, {}, 0);
    parts_.source.expect_record_at(fork.next);
    found_at(now_ms, {fork.next, audit_.in_generation(fork.last_epoch)});
    return true;
}

void CopyLocator::locate_without_cursor(std::uint64_t now_ms) {
    const bool is_continued = history().inherited_end(pair_.source_ancestors, index_).has_value();
    const bool has_start = beginning_.has_floor(index_.value < pair_.older_partitions, is_continued);
    if (has_start && !beginning_.floor()) {
        stage_ = CopyStage::start;
        if (auto noted = beginning_.search(history().epochs_of(tag_)))
            search(std::move(*noted), Sought::start, leader_epoch_);
        return;
    }
    const CursorTrack& track = parts_.steps.track();
    if (track.id() && track.sent() > beginning_.first())
        beginning_.reset_first(parts_.source.start());  // the target was created anew
    floor_ = std::max(floor_, beginning_.floor().value_or(Offset{}));
    gap_floor_ = std::max(gap_floor_, floor_);
    // The last record that is not wanted tells the position's epoch.
    const Offset first = beginning_.first(), unwanted_end = std::min(floor_, parts_.source.end());
    found_at(now_ms, {unwanted_end > first ? Offset{unwanted_end.value - 1} : first});
    parts_.steps.set_urgent(beginning_.floor() > first);
    if (floor_ == Offset{} || has_start) parts_.owner.on_empty_receiver();
}

bool CopyLocator::on_leader_epoch(Epoch epoch, const ReadPosition& position) {
    return epoch == Epoch{} || std::exchange(leader_epoch_, epoch) == epoch ||
           audit_.in_generation(epoch) == position.last_epoch;
}

// A power cut with durability=os, an unclean election or an older disk gives offsets that were read to other records.
bool CopyLocator::admits(Epoch epoch, const ReadPosition& position) {
    const bool is_new = position.last_epoch != Epoch{} && epoch > position.last_epoch && epoch != trusted_epoch_;
    if (!is_new || position.next <= parts_.source.start()) return true;
    confirmed_end_ = position.next;
    search({{{position.last_epoch, position.next}}, HistorySearch::Knowledge::whole}, Sought::confirmation, epoch);
    return false;
}

void CopyLocator::on_probe(std::uint64_t now_ms, const FetchedPart& part, const BatchHeader* batch) {
    if (!search_) return;
    if (batch == nullptr && search_->probes_known_offset() && search_->next_probe() < part.end) {
        return parts_.reading.on_error(
            now_ms, route_.source.side,
            {ErrorCode::not_leader, "the partition's leader does not know yet what is committed"});
    }
    parts_.reading.on_success();
    batch == nullptr ? search_->on_no_batch() : search_->on_batch(*batch, part.end);
    if (const auto found = search_->found()) on_searched(now_ms, *found);
}

void CopyLocator::on_probe_refused(std::uint64_t now_ms, ErrorCode code, std::optional<Offset> gap_end) {
    if (!search_) return;
    !gap_end                                 ? search_->on_no_batch()
    : code == ErrorCode::offset_out_of_range ? search_->on_start(*gap_end)
                                             : search_->on_damage();
    if (const auto found = search_->found()) on_searched(now_ms, *found);
}

void CopyLocator::on_searched(std::uint64_t now_ms, HistorySearch::Found found) {
    using Basis = HistorySearch::Basis;
    search_.reset();
    trusted_epoch_ = searched_epoch_;
    if (sought_ == Sought::start) {
        beginning_.on_searched(found.position.next);
        return locate_without_cursor(now_ms);
    }
    if (sought_ == Sought::confirmation) {
        stage_ = CopyStage::records;
        if (found.position.next < confirmed_end_) parts_.owner.lose_position();
        return;
    }
    if (found.basis == Basis::none && beginning_.forget_floor()) return locate_without_cursor(now_ms);
    ReadPosition position = found.position;
    // A leader never serves less than before in one epoch, unless its machine was resumed from a snapshot.
    const Epoch leading = route_.source.side == Side::system ? position.last_epoch : leader_epoch_;
    const auto is_ahead = [&](const EpochEnd& each) { return each.epoch == leading && each.end > parts_.source.end(); };
    if (position.last_epoch == leading && std::ranges::any_of(history().epochs_of(tag_), is_ahead)) {
        if (begin_generation(now_ms, audit_.confirmed().value_or(position))) {
            if (!audit_.confirmed()) parts_.steps.on_missed(now_ms, 1);  // no copy has told where the two part
            return;
        }
        parts_.owner.lose_position();
        return parts_.reading.on_stall(
            now_ms, "source_rewound",
            formatted("partition {} of '{}' is older than its copy, as if its machine was resumed "
                      "from a snapshot; restart the node that leads it",
                      index_.value, pair_.source));
    }
    const CursorHistory* last = found.basis == Basis::unseen ? history().cursor_before(tag_, position) : nullptr;
    if (found.basis == Basis::none || found.basis == Basis::unseen)
        position =
            last != nullptr ? ReadPosition{last->cursor.next, last->cursor.last_epoch} : ReadPosition{position.next};
    beginning_.rule_out_early_gap();
    found_at(now_ms, position);
    // The step tells the receiver that the cursor of this history's former mesh id has ended.
    parts_.steps.set_urgent(parts_.steps.is_outdated() ||
                            (found.basis == Basis::shared && !history().has_cursor_of(parts_.steps.name())));
    const bool keeps_unsent = route_.link.keep_until_sent && !route_.is_pull();
    if (found.basis == Basis::guessed || (found.basis == Basis::unseen && last == nullptr && !keeps_unsent))
        parts_.steps.on_missed(now_ms, 1);  // or more, or none
}

}  // namespace sedge::gateway::link
