// Takes the frames of a read apart into batches, and puts batches together into frames.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "schema/batch/batch_cursor.h"
#include "schema/bytes.h"
#include "schema/record_batch.h"

namespace sedge::node {

// Calls visit(header, batch) for each of the verified batches until it returns false. True if it never did.
template <class Visit>
bool for_each_batch(std::span<const SharedBytes> frames, Visit&& visit) {
    BatchCursor batches(frames, BatchCursor::Check::headers_only);
    while (batches.next()) {
        if (!visit(batches.header(), batches.shared_bytes())) return false;
    }
    return batches.status().ok();
}

// The stamped batch that reports the offsets of `header` as lost.
Buffer lost_in_place_of(const BatchHeader& header);

// Batches that are neighbours in memory stay one frame without a copy. Small pieces are copied together.
class BatchFrames {
  public:
    void add(const SharedBytes& batch);
    std::size_t bytes() const { return bytes_; }
    // Leaves the object empty.
    std::vector<SharedBytes> take();

  private:
    void end_run();
    void end_copies();

    std::vector<SharedBytes> frames_;
    Buffer copies_;    // follows `frames_`
    SharedBytes run_;  // follows `copies_`
    std::size_t bytes_ = 0;
};

}  // namespace sedge::node
