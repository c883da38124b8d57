// How `max_memory` is divided (docs/design/memory.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "node/io/os/process.h"

namespace sedge::node {

struct MemoryPlan {
    static constexpr std::uint64_t kLeastBytes = 32U << 20U, kMostByDefaultBytes = 512U << 20U;

    // The other half of a small machine is for the system, the page cache and the node's own tables.
    static MemoryPlan of(std::optional<std::uint64_t> max_memory) {
        return {max_memory ? *max_memory : std::min(usable_memory_bytes() / 2, kMostByDefaultBytes)};
    }

    std::uint64_t ports_bytes() const { return bytes / 4; }  // see MemoryPool
    std::uint64_t recent_bytes() const { return bytes / 8; }
    std::uint64_t unsynced_bytes() const { return bytes / 16; }
    std::uint64_t reply_bytes() const { return bytes / 8; }
    // Of the native port. It holds two of the largest messages, and the beginnings of those that wait.
    std::uint64_t unfinished_bytes() const { return bytes / 16 * 7; }

    std::uint64_t bytes = 0;
};

}  // namespace sedge::node
