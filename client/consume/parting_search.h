// Where a log parts from the one that was read: the first of its records that the reader has not seen. A pure state machine; internal to libsedge.
//
// A power cut may have taken the end of the log, or its disk was replaced, and other records have the offsets that were read. In one log epochs never
// fall, so the first record of a higher epoch than the last one read is found by halving (as by the leader epochs of KIP-320). If no epoch is higher, and
// none is the same, the log is another one from its first record on.
//
// An older copy of a disk may lack the last epoch altogether, and go on in a lower one. So the search is repeated for each earlier epoch that
// was read, until it meets one in the log.
#pragma once

#include <optional>
#include <vector>

#include "client/consume/fetch_answer.h"
#include "schema/ids.h"

namespace sedge {

// Where a reader has left each of its latest epochs, the oldest first.
class ReadEpochs {
  public:
    void on_read(ReadPosition position);
    // Forgets what was read from `offset` on.
    void truncate(Offset offset);
    const std::vector<ReadPosition>& ends() const { return ends_; }

  private:
    std::vector<ReadPosition> ends_;
};

class PartingSearch {
  public:
    // `start`: of the log. If `read.last_epoch` is 0, since nobody knows it, the log parts there.
    PartingSearch(ReadPosition read, Offset start) : read_(read), start_(start), low_(start), high_(read.next), asks_(start) {}
    PartingSearch(const ReadEpochs& read, Offset start);

    // The batch at this offset is wanted next, and no wait for one that is not there.
    Offset asks() const { return asks_; }
    // An answer to that: `damaged` with a next_offset, `offset_out_of_range`, or ok. Where they part, once that is known.
    std::optional<Offset> on_answer(const FetchAnswer& answer);

  private:
    void take_earlier_epoch();

    std::vector<ReadPosition> earlier_;
    ReadPosition read_;
    Offset start_;
    Offset low_;   // what lies below was read, or is gone
    Offset high_;  // what was not read begins here at the latest
    Offset asks_;
    bool has_own_ = false;  // the epoch that was read last is there
    bool has_new_ = false;  // a higher one is there
};

}  // namespace sedge
