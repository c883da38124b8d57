// Converts what a Kafka broker has returned for one partition into native batches without a gap. Pure.
//
// Markers, aborted records, echoes and the offsets that compaction has emptied become holes. Kafka's leader epochs
// become the batches' epochs, so the engine notices a truncated log as it does at a mesh.
#pragma once

#include <cstdint>
#include <string_view>

#include "node/gateway/kafka/codec/reader.h"
#include "schema/record_batch.h"

namespace sedge::gateway::link {

// Kafka's -1 means that it has none.
inline Epoch epoch_of_kafka(std::int64_t leader_epoch) {
    return Epoch{leader_epoch < 0 ? 1 : static_cast<std::uint32_t>(leader_epoch) + 1};
}

// `partition` is an element of a Fetch response without an error. The first batch holds `from`. The result is empty if
// the response has no whole batch.
Result<Buffer> native_batches_of(const kafka::KafkaFields& partition, Offset from, std::string_view own_mesh);

}  // namespace sedge::gateway::link
