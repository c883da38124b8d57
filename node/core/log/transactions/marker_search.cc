#include "node/core/log/transactions/marker_search.h"

#include <algorithm>
#include <cassert>
#include <iterator>

#include "node/core/log/transactions/aborted_ranges.h"

namespace sedge::node {

void MarkerSearch::serve(Offset from, Offset to) {
    assert(can_serve(from, to, reach_));
    from_ = from;
    to_ = to;
    std::erase_if(verdicts_, [from](const auto& each) { return each.second.end <= from; });
    give_up(false);
}

void MarkerSearch::on_batch(const BatchHeader& batch) {
    if (batch.end_offset() <= head_) return;
    if (batch.is_lost) return on_gap(batch.end_offset());
    head_ = batch.end_offset();
    if (!batch.is_transactional) return;
    auto found = pending_.find({batch.producer_id, batch.producer_epoch});
    if (batch.marker != Marker::none) {
        if (found == pending_.end()) return;
        // If the producer keeps its epoch, the marker behind a gap may be that of a later transaction.
        const Verdict told = batch.marker == Marker::abort ? Verdict::aborted : Verdict::not_found;
        conclude(found, found->second.has_gap && batch.keeps_epoch ? Verdict::unknown : told);
    } else if (has_transactional_records(batch)) {
        if (found != pending_.end()) {
            found->second.end = head_;
            return;
        }
        const bool is_full = pending_.size() + verdicts_.size() >= kMaxTransactions && batch.base_offset >= to_;
        if (is_full) follows_until_ = std::min(follows_until_, batch.base_offset);
        if (batch.base_offset < follows_until_)
            pending_.emplace(std::pair(batch.producer_id, batch.producer_epoch), Pending{batch.base_offset, head_});
    }
}

void MarkerSearch::on_gap(Offset to) {
    give_up(false);
    for (auto& [name, pending] : pending_) pending.has_gap = true;
    head_ = std::max(head_, to);
}

void MarkerSearch::on_end() { give_up(true); }

// A transaction whose marker is out of reach is none of those that were summed up, unless a gap has hidden the marker.
void MarkerSearch::give_up(bool is_at_end) {
    for (auto each = pending_.begin(); each != pending_.end();) {
        const Pending& pending = each->second;
        const bool is_over = is_out_of_reach(pending) || (is_at_end && pending.first < to_);
        each = is_over ? conclude(each, pending.has_gap ? Verdict::unknown : Verdict::not_found) : std::next(each);
    }
}

MarkerSearch::PendingMap::iterator MarkerSearch::conclude(PendingMap::iterator transaction, Verdict verdict) {
    const auto& [name, pending] = *transaction;
    if (verdict != Verdict::not_found) verdicts_[{name.first, pending.first}] = {pending.end, verdict};
    return pending_.erase(transaction);
}

bool MarkerSearch::is_done() const {
    return head_ >= to_ && std::ranges::all_of(pending_, [this](const auto& each) {
               return each.second.first >= to_ || is_out_of_reach(each.second);
           });
}

MarkerSearch::Verdict MarkerSearch::verdict(const BatchHeader& batch) const {
    if (!has_transactional_records(batch)) return Verdict::not_found;
    const auto pending = pending_.find({batch.producer_id, batch.producer_epoch});
    if (pending != pending_.end() && pending->second.first <= batch.base_offset)
        return pending->second.has_gap ? Verdict::unknown : Verdict::not_found;
    auto found = verdicts_.upper_bound({batch.producer_id, batch.base_offset});
    if (found == verdicts_.begin()) return Verdict::not_found;
    --found;
    const bool holds = found->first.first == batch.producer_id && batch.base_offset < found->second.end;
    return holds ? found->second.verdict : Verdict::not_found;
}

}  // namespace sedge::node
