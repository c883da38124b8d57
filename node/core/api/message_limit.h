// The largest message that a node can hold (docs/design/storage.md#large-records).
#pragma once

#include <algorithm>
#include <cstdint>

#include "schema/limits.h"

namespace sedge::node {

struct MessageLimit {
    // On its way through a node, a message is in memory up to six times.
    static constexpr std::uint64_t kMemoryShare = 8;
    static constexpr std::uint64_t kAmpleMemoryBytes = kMemoryShare * limits::kMaxMessageBytes;

    std::uint64_t segment_bytes = 0;
    std::uint64_t memory_bytes = 0;  // max_memory

    // Half a segment is left to the checkpoint. The margin is for the batch's framing and the journal's.
    constexpr std::uint64_t in_segment() const {
        const std::uint64_t half = segment_bytes / 2 - segment_bytes / 128;
        return half - std::min(half, kStepBytes);
    }
    constexpr std::uint64_t bytes() const {
        const std::uint64_t most = std::min(in_segment(), memory_bytes / kMemoryShare);
        return std::min<std::uint64_t>(most - most % kStepBytes, limits::kMaxMessageBytes);
    }
    constexpr bool is_by_memory() const { return memory_bytes / kMemoryShare < in_segment(); }
    // For a batch that is stored already. It allows for the framing, and for a machine whose memory varies a little.
    constexpr bool holds_batch(std::uint64_t batch_bytes) const {
        return batch_bytes <= std::max<std::uint64_t>(bytes(), limits::kMaxBatchBytes) + 4 * kStepBytes;
    }
    constexpr const char* remedy() const {
        return is_by_memory() ? "give it a --max-memory of 8 times that size"
                              : "raise its --segment-bytes to over twice that size";
    }

  private:
    static constexpr std::uint64_t kStepBytes = 256U << 10;
};

}  // namespace sedge::node
