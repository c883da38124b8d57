// Finds where a log differs from the one that a consumer has read. Pure.
//
// A power cut with durability=os, or a replaced disk, gives other records the offsets that were read. Leader epochs
// never fall within a log, so a binary search finds the first such record (schema/PROTOCOL.md, "Commits"). The first
// probe is the last record that was read, which settles the usual case: the log is unchanged.
#pragma once

#include <algorithm>

#include "schema/record_batch.h"

namespace sedge::gateway {

class DivergenceSearch {
  public:
    DivergenceSearch(ReadPosition read, Offset log_start)
        : last_epoch_(read.last_epoch), start_(log_start), low_(log_start), high_(read.next) {}

    bool is_done() const { return low_ >= high_; }
    // The offset to fetch next. Requires !is_done().
    Offset probe() const { return is_first_probe_ ? Offset{high_.value - 1} : low_ + (high_ - low_) / 2; }
    // Where to continue reading. Requires is_done().
    Offset result() const { return is_same_log_ ? std::max(start_, high_) : start_; }

    // No record below it has a higher epoch than the last one that was read. Requires is_done().
    Offset shared_end() const { return high_; }

    // The outcomes of the probe:
    void on_batch(const BatchHeader& batch) {
        is_same_log_ = is_same_log_ || batch.epoch >= last_epoch_;
        if (batch.epoch > last_epoch_) {
            high_ = batch.base_offset;
        } else {
            low_ = batch.end_offset();
        }
        is_first_probe_ = false;
    }
    void on_beyond_end() {
        high_ = probe();
        is_first_probe_ = false;
    }
    // The record has expired or is damaged, so nothing indicates a change up to it.
    void on_unreadable() {
        low_ = probe() + 1;
        is_same_log_ = true;
        is_first_probe_ = false;
    }

  private:
    Epoch last_epoch_;
    Offset start_;
    Offset low_;   // the records below it were read
    Offset high_;  // the records from here on were not
    bool is_first_probe_ = true;
    bool is_same_log_ = false;  // otherwise the whole log is new
};

}  // namespace sedge::gateway
