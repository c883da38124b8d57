// Converts between Kafka's record batches (message format 2) and native ones.
//
// A Kafka batch is stored with its records as they came, compressed or not; only the header is exchanged. A batch of
// native records is re-encoded for a Kafka reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "node/gateway/kafka/codec/errors.h"
#include "schema/record_batch.h"

namespace sedge::gateway::kafka {

inline constexpr std::size_t kKafkaHeaderBytes = 61;
// By so much a native batch is larger than the Kafka batch with the same records.
inline constexpr std::size_t kHeaderGrowthBytes = kVersion2HeaderBytes - kKafkaHeaderBytes;

// Kafka's "no producer" is -1, and its 0 is an id.
ProducerId to_native_producer(std::int64_t id);
std::int64_t to_kafka_producer(ProducerId id);

struct InboundBatch {
    KafkaError error = KafkaError::none;
    std::string message{};
    BatchHeader header{};
    Buffer bytes{};  // the native batch
};

// `records` is what a Produce request has for one partition: exactly one batch. The leader checks its records.
InboundBatch to_native_batch(ByteView records);

// A Kafka batch in two pieces.
struct OutboundBatch {
    Buffer head;
    ByteView tail{};             // within the native batch
    std::size_t work_bytes = 0;  // of the records that were re-encoded

    std::size_t size() const { return head.size() + tail.size(); }
};

// `header` is that of `batch`. `knows_zstd` matters for native records only. Fails if those are malformed.
Result<OutboundBatch> to_kafka_batch(const BatchHeader& header, ByteView batch, bool knows_zstd);

// Moves a reader to the offset `next`, over offsets that hold no record. It is a commit marker of no producer, because
// librdkafka takes a response with only empty batches for a sign that its fetch size is too small.
OutboundBatch skip_to(Offset next);

}  // namespace sedge::gateway::kafka
