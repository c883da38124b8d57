// What replication counts for /metrics.
#pragma once

#include <cstdint>

namespace sedge::node {

struct ReplicaCounters {
    std::uint64_t elections = 0, yields = 0, unclean_elections = 0;
    std::uint64_t handovers = 0, resignations = 0;
    std::uint64_t isr_shrinks = 0, isr_grows = 0;
    std::uint64_t truncations = 0, logs_made = 0, gaps = 0;
    std::uint64_t replica_reads = 0, replicated_bytes = 0;
    std::uint64_t streamed_bytes = 0;  // the part of `replicated_bytes` that took the stream
    std::uint64_t switches = 0, moved_bytes = 0, logs_dropped = 0;
    std::uint64_t merged_responses = 0;
};

}  // namespace sedge::node
