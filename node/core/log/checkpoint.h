// The core's whole durable state at one point of the journal's stream, as bytes: the first entry of every segment.
//
//   "SGCK" u16 version u16 0 u32 crc32c(body) body; body = msgpack [topic...], topic = [description, [partition...]],
//   partition = [start, end, last_epoch, log_id, retention, producers]; log_id is 0 without replicas, and from format 5 on the lineage follows. Of a replicated one
//               high_watermark, seen_epoch, lineage, undo, and, if there are any, the records that are lost: [from, to, ...]; and true if others may be missing
//   retention = [open_since_ms, base, bytes, newest_ms, ...]: a piece is three integers, base and newest_ms counted from the piece before
//               version 2 adds a second array behind it: [open_since_running_ms, running_ms of each piece, ...]
//   producers = [passed_ms, last_append_ms, producer...], the one idle for the longest first
//   producer  = [id, epoch, last_used_ms, base_sequence, count, base_offset, ...], and, if its epoch has a marker,
//               [marker_end, marker_number, ended_by]
//
// A partition that has a TransactionLog has it as a further field, before `start`:
//   [records_end, from, to, reach, open, ended, aborted]; from, to and reach sum up the older aborted transactions
//   open = [producer, epoch, first, end, began_ms, ...]; ended = the same, each with its marker's offset
//   aborted = [producer, first, end - first, marker - end, ...]
// A partition that has cursors begins with one more field: a bin with its OriginTable.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/log/catalogue.h"
#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge::node {

// Beyond `max_aborted_ranges` in all, the logs' oldest aborted ranges go into their summaries.
Buffer encode_checkpoint(const Catalogue& catalogue, std::uint64_t max_aborted_ranges = UINT64_MAX);
// Of a checkpoint that decodes.
bool has_running_time(ByteView checkpoint);

// What the batches below `end` have left in the table, in the checkpoint's form of `producers`. Empty if that is nothing.
Buffer encode_producers_below(const ProducerTable& table, Offset end);
std::optional<ProducerTable> decode_producers(ByteView bytes);

// What a log that begins at `start` cannot learn from its batches. Encoded as the cursors (a bin with an OriginTable),
// then the producers; either may be missing.
struct Inheritance {
    ProducerTable producers{};
    std::optional<OriginTable> origins{};
};
// Empty if there is nothing to inherit.
Buffer encode_inheritance(const Partition& partition, Offset start);
std::optional<Inheritance> decode_inheritance(ByteView bytes);

// Fills an empty catalogue. storage_failed if the bytes are no checkpoint; then the catalogue is empty.
// Without replicas the high watermarks are set to the ends: what a checkpoint covers is stored.
Status decode_checkpoint(ByteView bytes, Catalogue& catalogue);

}  // namespace sedge::node
