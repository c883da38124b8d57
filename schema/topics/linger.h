// What nodes and gateways share about the topic setting `linger`; see docs/design/linger.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace sedge {

// Released clients and transactions time out after 5 to 10 s.
inline constexpr std::uint32_t kMaxLingerMs = 2'000;
// A sync costs little beside so many bytes, so they wait no longer.
inline constexpr std::size_t kFullRoundBytes = 64U << 10;

// Rounds end at multiples of the wall clock, so writers that know nothing of each other agree on them. The result is
// from 1 to `linger_ms`, whatever that clock shows.
constexpr std::uint64_t until_round_end_ms(std::uint64_t wall_ms, std::uint32_t linger_ms) {
    return linger_ms - wall_ms % linger_ms;
}

// How a topic's records reach the disk. What only refers to them, such as a reader's position, may do the same.
struct SyncPolicy {
    std::uint32_t linger_ms = 0;
    bool skips_sync = false;  // durability=os

    static constexpr SyncPolicy laxest() { return {kMaxLingerMs, true}; }
    void restrict_to(const SyncPolicy& other) {
        linger_ms = std::min(linger_ms, other.linger_ms);
        skips_sync = skips_sync && other.skips_sync;
    }
    bool operator==(const SyncPolicy&) const = default;
};

}  // namespace sedge
