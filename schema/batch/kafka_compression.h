// The two codecs that only Kafka's clients use. compression.h states the contracts. Internal to schema/.
#pragma once

#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge {

void compress_gzip(ByteView plain, Buffer& out);
// Several gzip members in a row count as one body, as in Java.
ErrorCode decompress_gzip(ByteView packed, std::size_t limit_bytes, Buffer& out);

// Writes one raw block, which every Kafka client reads.
void compress_snappy(ByteView plain, Buffer& out);
// Reads one raw block, as librdkafka writes it, or the framed blocks of Java's snappy library.
ErrorCode decompress_snappy(ByteView packed, std::size_t limit_bytes, Buffer& out);

}  // namespace sedge
