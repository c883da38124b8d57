// Converts between Kafka's record batches (message format 2) and native ones.
//
// A Kafka batch is stored with its records as they came, compressed or not; only the header is exchanged. A batch of
// native records is re-encoded for a Kafka reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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
    BatchHeader header{};  // after an error only its producer, if that could be read
    Buffer bytes{};        // the native batch
};

// `records` is what a Produce request has for one partition: exactly one batch. The leader checks its records.
InboundBatch to_native_batch(ByteView records);

struct RecordFault {
    std::uint32_t index = 0;  // in its batch
    std::string_view message;
};

// For a batch that to_native_batch() has accepted and the leader has rejected: its first `most` records that have no
// key although they need one, or else the first malformed one.
std::vector<RecordFault> find_record_faults(ByteView records, bool needs_keys, std::size_t most);

// A Kafka batch in two pieces.
struct OutboundBatch {
    Buffer head;
    ByteView tail{};             // within the native batch
    std::size_t work_bytes = 0;  // of the records that were re-encoded

    std::size_t size() const { return head.size() + tail.size(); }
};

// True for a batch that only takes up offsets. Kafka's logs have none, and readers pass over the gap by themselves.
inline bool is_gap(const BatchHeader& header) { return header.records == 0 && header.marker == Marker::none; }

// `header` is that of `batch`, which is no gap. `knows_zstd` matters for native records only. Fails if those are
// malformed.
Result<OutboundBatch> to_kafka_batch(const BatchHeader& header, ByteView batch, bool knows_zstd);

// `body` holds records in Kafka's encoding, compressed with the header's codec.
Buffer make_kafka_batch(const BatchHeader& header, ByteView body);

// A batch of a broker's log, which may be sparse or empty.
struct FetchedBatch {
    BatchHeader header{};  // without a producer
    ByteView body{};
    std::int64_t leader_epoch = -1;
    ProducerId producer{};
    bool is_transactional = false, is_control = false;
};

// Takes a batch from the front of `rest`. nullopt at its end, where a broker may cut a batch short.
Result<std::optional<FetchedBatch>> read_fetched_batch(ByteView& rest);

// Each of these moves a reader to the offset `next`, over a gap that no batch follows. The marker is a commit of no
// producer.
OutboundBatch marker_before(Offset next);
OutboundBatch empty_batch_before(Offset next);

}  // namespace sedge::gateway::kafka
