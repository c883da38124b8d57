// Records in the encoding of Kafka's message format 2, which a batch of version 2 may have as its body. Numbers are
// zigzag varints, and a length of -1 means nil:
//
//   record = length, u8 attributes, timestamp delta, offset delta, key length, key, value length, value,
//            number of headers, { name length, name, value length, value }
#pragma once

#include <cstdint>

#include "schema/bytes.h"
#include "schema/record_batch.h"

namespace sedge {

// Reads the record at the front of `rest`, and moves `rest` behind it. False if the record is malformed. A negative
// timestamp, which is Kafka's "none", reads as 0. Header names need not be UTF-8.
bool read_kafka_record(ByteView& rest, std::uint64_t base_timestamp_ms, RecordView& record,
                       std::uint32_t& offset_delta);

void append_kafka_record(const RecordView& record, std::uint64_t base_timestamp_ms, std::uint32_t offset_delta,
                         Buffer& out);

}  // namespace sedge
