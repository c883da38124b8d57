// Splits, trims, merges and compares record batches. Keys, values, headers and timestamps never change.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "schema/record_batch.h"

namespace sedge::cli::backup {

struct FetchedBatch {
    BatchHeader header;
    ByteView bytes;
};

// Verifies the batches in the body of a fetch response. The results point into `frames`.
Result<std::vector<FetchedBatch>> batches_in(const std::vector<SharedBytes>& frames);

// Packs the records from offset `from` on of adjacent batches into new batches, of at most `max_bytes` before
// compression unless one record is larger. They are compressed if an input was, and stamped with their offsets.
Result<std::vector<Buffer>> repack(std::span<const Buffer> batches, Offset from, std::size_t max_bytes);

// Clears the producer's id and sequence, which mean nothing in another mesh.
void forget_producer(MutableBytes batch);

// True if both batches have a record at this offset, and the same one.
bool have_same_record(ByteView one, ByteView other, Offset offset);

}  // namespace sedge::cli::backup
