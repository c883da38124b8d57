// The largest batch of a log, if that exceeds what every node can hold.
//
// Once the log has dropped that batch, the size is too low until the next large one comes.
#pragma once

#include <algorithm>
#include <cstdint>

#include "schema/limits.h"
#include "schema/record_batch.h"

namespace sedge::node {

struct LargestBatch {
    std::uint32_t bytes = 0;  // 0: there is none
    Offset end{};
    std::uint32_t seen_bytes =
        0;  // of the largest that the node has appended or read lately, however small; not stored

    void on_append(const BatchHeader& batch) {
        on_seen(batch.size_bytes);
        if (batch.size_bytes > limits::kMaxBatchBytes && batch.size_bytes >= bytes)
            *this = {batch.size_bytes, batch.end_offset(), seen_bytes};
    }
    void on_seen(std::uint32_t batch_bytes) { seen_bytes = std::max(seen_bytes, batch_bytes); }
    void on_start_moved(Offset start) {
        if (start >= end) *this = {};
    }
};

}  // namespace sedge::node
