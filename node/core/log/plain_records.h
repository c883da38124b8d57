// Turns batches into single records, for clients that do not read batches.
#pragma once

#include <span>
#include <vector>

#include "node/core/log/conversion/record_fitting.h"
#include "schema/bytes.h"
#include "schema/record_batch.h"
#include "schema/response.h"
#include "schema/status.h"

namespace sedge::node {

class PlainRecordReader {
  public:
    // Of what one turn unpacks, checks, or passes over on the way to an offset. Answers need not be large for that, so no other budget sees it.
    static constexpr std::size_t kWorkPerTurnBytes = 64u << 20;

    // Appends the records from `from` on, up to limits::kMaxPlainRecords and about max_bytes of keys, values and headers; one at least.
    // `batches`: each one or more whole batches, checked. corrupt_batch if one does not parse after all; busy if this turn has done enough.
    // Returns the offset at which reading goes on, which lies behind any offsets that hold no record.
    Result<Offset> read(std::span<const SharedBytes> batches, Offset from, std::size_t max_bytes, std::vector<PlainRecord>& out);
    // The last compressed batch is kept unpacked, since many may wait for the same one: until this is called.
    void end_turn();

  private:
    Result<ByteView> body_of(const BatchHeader& header, ByteView batch, const SharedBytes& owner);
    void forget();

    SharedBytes packed_;  // whose address so belongs to nothing else
    Buffer body_;
    RecordFitter fitter_;
    std::size_t work_bytes_ = 0;
};

}  // namespace sedge::node
