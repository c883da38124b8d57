// Converts a link's piece into Kafka's batches. Pure.
//
// Partition n goes to partition n if both topics have as many. Otherwise a key chooses the partition as Kafka's
// producers do, so each key keeps its order.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "node/gateway/far_systems/base/refusals.h"

namespace sedge::gateway::link {

// A batch without its producer.
struct TargetBatch {
    PartitionIndex partition{};
    BatchHeader header{};
    Buffer body{};
    std::size_t plain_bytes = 0;
    std::vector<std::uint32_t> deltas{};  // of its records, from the piece's base offset
};

struct KafkaParcel {
    std::shared_ptr<FarPiece> piece;
    std::vector<TargetBatch> batches;
};

struct ParcelRules {
    std::uint32_t source_partitions = 1, target_partitions = 1;
    std::size_t max_plain_bytes = 0;  // of a batch with several records
    Codec codec = Codec::none;
};

// Leaves the refused records out.
KafkaParcel make_parcel(std::shared_ptr<FarPiece> piece, const ParcelRules& rules, const Refusals& refusals);

}  // namespace sedge::gateway::link
