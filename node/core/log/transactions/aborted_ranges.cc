#include "node/core/log/transactions/aborted_ranges.h"

#include <algorithm>
#include <cstddef>

namespace sedge::node {

void AbortedRanges::add(const Range& range) {
    ranges_.push_back(range);
    shrink_to(kNewestKept + kLongestKept);
}

void AbortedRanges::shrink_to(std::size_t most) {
    const auto reach_of = [](const Range& each) { return each.marker - each.first; };
    const auto newest = static_cast<std::ptrdiff_t>(std::min(kNewestKept, most / 2));
    while (ranges_.size() > most) {
        const auto shortest = std::ranges::min_element(ranges_.begin(), ranges_.end() - newest, {}, reach_of);
        summary_.from = summary_.from == summary_.to ? shortest->first : std::min(summary_.from, shortest->first);
        summary_.to = std::max(summary_.to, shortest->end);
        summary_.reach = std::max(summary_.reach, reach_of(*shortest));
        ranges_.erase(shortest);
    }
}

void AbortedRanges::truncate(Offset to) {
    while (!ranges_.empty() && ranges_.back().marker >= to) ranges_.pop_back();
}

void AbortedRanges::forget_below(Offset to) {
    std::erase_if(ranges_, [to](const Range& each) { return each.end <= to; });
    summary_.from = std::max(summary_.from, to);
    if (summary_.from >= summary_.to) summary_ = {};
}

bool AbortedRanges::contains(const BatchHeader& batch) const {
    return has_transactional_records(batch) && std::ranges::any_of(ranges_, [&](const Range& each) {
               return each.producer == batch.producer_id && each.first <= batch.base_offset &&
                      batch.base_offset < each.end;
           });
}

bool AbortedRanges::may_overlap(Offset from, Offset to) const {
    return summary_.overlaps(from, to) ||
           std::ranges::any_of(ranges_, [&](const Range& each) { return from < each.end && each.first < to; });
}

}  // namespace sedge::node
