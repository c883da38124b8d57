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
// compression unless one record is larger. They cover the same offsets, also those without a record. They are
// compressed if an input was, are stamped with their offsets, and belong to no producer. Records that a link has
// copied keep their origin and their cursor.
Result<std::vector<Buffer>> repack(std::span<const Buffer> batches, Offset from, std::size_t max_bytes);

// Clears the producer's id, sequence and transaction, which mean nothing in another mesh. A marker becomes a hole.
// Requires a verified batch.
void forget_producer(Buffer& batch);
// If a link has brought the batch: see BatchExtension::is_repeated.
void mark_as_repeated(Buffer& batch);

// True if both batches cover this offset, and have the same record there or both none.
bool agree_at(ByteView one, ByteView other, Offset offset);

}  // namespace sedge::cli::backup
