// Finds the offset of the n-th last record of a partition. A pure state machine; internal to libsedge.
//
// Markers, aborted records and compaction leave offsets without a record, so the records have to be counted. The search
// reads the last n offsets and then, while records are missing, ever larger windows before them.
#pragma once

#include <cstdint>
#include <deque>

#include "client/consume/fetch_answer.h"
#include "schema/ids.h"

namespace sedge {

class TailSearch {
  public:
    TailSearch(Offset start, Offset end, std::uint64_t records);

    bool is_done() const { return is_done_; }
    // The offset to fetch next. Requires !is_done().
    Offset asks() const { return asks_; }
    // A failed or empty response ends the search.
    void on_answer(const FetchAnswer& answer);
    // If the search has ended early or is not done, each offset that it has not read counts as a record.
    Offset result() const;

  private:
    // Consecutive offsets that all hold a record.
    struct Run {
        Offset from;
        Offset to;
    };

    void open_window(std::uint64_t offsets);
    void close_window();
    bool count(const FetchedBatch& batch);
    void add(Offset from, Offset to);

    Offset start_;
    Offset low_;  // the window; the records from high_ on are counted already
    Offset high_;
    Offset asks_;
    std::uint64_t missing_;  // records to find below high_
    std::deque<Run> runs_;   // the last ones below asks_, as many as can matter
    std::uint64_t found_ = 0;
    bool is_done_ = false;
};

}  // namespace sedge
