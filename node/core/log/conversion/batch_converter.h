// Rewrites stored batches for readers that do not understand them. Records keep their offsets, times, keys and values,
// and batches their leader epoch.
//
// For RecordForm::native the result covers the same offsets without gaps. Version 1 has no batch without records, so
// that result has a gap wherever offsets hold no record.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "node/core/log/conversion/record_fitting.h"
#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge::node {

// False if readers of `form` understand all of these verified batches as they are.
bool needs_conversion(std::span<const SharedBytes> batches, RecordForm form);

struct ConvertedBatches {
    std::vector<SharedBytes> frames;
    Offset end{};  // all records below it are in the frames
};

class BatchConverter {
  public:
    // What one loop iteration may decompress and rewrite. A small batch can hold much, so no other budget sees this.
    static constexpr std::size_t kWorkPerIterationBytes = 32U << 20U;
    // A rewritten batch holds about so much before compression, or one record. It thus never outgrows the limit of a
    // batch because of its other records.
    static constexpr std::size_t kPieceBytes = 1U << 20U;
    // A reader of version 1 takes only the batches before the first gap. So much is converted behind that gap for its
    // next fetches, or a 16th of the batch at hand if that is more.
    static constexpr std::size_t kBehindGapBytes = 64U << 10U;

    // Converts verified batches, from the record at `from` on, up to `max_bytes` or one batch. A record that fits no
    // batch becomes a lost batch. Fails with busy if this iteration has done enough, and with corrupt_batch if the
    // first batch does not parse.
    Result<ConvertedBatches> convert(std::span<const SharedBytes> batches, Offset from, RecordForm form,
                                     std::size_t max_bytes);
    void end_iteration() { work_bytes_ = 0; }

  private:
    std::size_t work_bytes_ = 0;
};

}  // namespace sedge::node
