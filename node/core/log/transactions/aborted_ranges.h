// The aborted transactions of one log, in constant space.
//
// The newest and the longest aborted transactions are kept exactly. Of all others only a summary remains: the offsets
// between which they lie, and how far at most a marker lies behind its transaction's first batch. A reader learns their
// outcome by looking that far ahead in the log; see marker_search.h.
//
// Invariant: every aborted batch of the log is in an exact range, or is covered by the summary.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "schema/ids.h"
#include "schema/record_batch.h"

namespace sedge::node {

// True for a batch whose records count only if its transaction commits.
inline bool has_transactional_records(const BatchHeader& batch) { return batch.is_transactional && !batch.is_empty; }

class AbortedRanges {
  public:
    static constexpr std::size_t kNewestKept = 16, kLongestKept = 16;

    // All transactional batches of `producer` in [first, end) are aborted. A producer's transactions do not overlap,
    // because a log takes no batch of an older epoch.
    struct Range {
        ProducerId producer{};
        Offset first{}, end{};
        Offset marker{};
        bool operator==(const Range&) const = default;
    };
    struct Summary {
        Offset from{}, to{};      // equal if there is nothing to sum up
        std::uint64_t reach = 0;  // the highest `marker - first`
        bool overlaps(Offset begin, Offset end) const { return from < to && begin < to && from < end; }
        bool operator==(const Summary&) const = default;
    };

    // Markers come in rising order.
    void add(const Range& range);
    // Moves ranges into the summary, short and old ones first, until at most `most` are exact.
    void shrink_to(std::size_t most);
    // The markers from `to` on are gone. The summary may then cover too much, which is harmless.
    void truncate(Offset to);
    // The log holds no aborted record below `to` any more.
    void forget_below(Offset to);

    // True if the batch is in an exact range.
    bool contains(const BatchHeader& batch) const;
    // False if surely no batch in [from, to) is aborted.
    bool may_overlap(Offset from, Offset to) const;
    bool empty() const { return ranges_.empty() && summary_.from == summary_.to; }
    const Summary& summary() const { return summary_; }

    // For checkpoints: restore the summary, and add() the ranges.
    std::span<const Range> ranges() const { return ranges_; }
    void restore(const Summary& summary) { summary_ = summary; }
    bool operator==(const AbortedRanges&) const = default;

  private:
    std::vector<Range> ranges_;  // by marker
    Summary summary_;
};

}  // namespace sedge::node
