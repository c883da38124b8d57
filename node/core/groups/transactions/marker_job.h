// What the TransactionCoordinator and the MarkerSender tell each other.
#pragma once

#include <cstdint>
#include <string>

#include "node/core/groups/transactions/transaction_state.h"

namespace sedge::node {

// Write the marker to each of the partitions.
struct MarkerJob {
    std::uint64_t id = 0;
    TransactionMarker marker;
    PartitionNames partitions;
    bool is_urgent = false;  // a client waits for it
};

// The partition has committed the job's marker, or does not exist.
struct MarkedPartition {
    std::uint64_t job = 0;
    ProducerId producer;
    std::string topic;
    PartitionIndex partition;
};

}  // namespace sedge::node
