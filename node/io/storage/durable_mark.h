// A note beside the segments: up to which commit the open one is on the disk for sure.
//
// Each commit says how far the disk was when it was written (`durable_to`, see segment_format.h); nobody says it of what the last two syncs covered.
// Once nothing has followed for a while, this does, so that a start does not take damage to it for a commit that a crash tore. It is written after
// the sync that it tells of, and never synced itself: where it is lost, old or torn, a start knows as much as without it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace sedge::node {

struct DurableMark {
    std::uint64_t segment_nonce = 0;
    std::uint64_t sequence = 0;
    bool operator==(const DurableMark&) const = default;
};

inline constexpr const char* kDurableMarkName = "mark";

// Best effort.
void write_durable_mark(const std::string& directory, const DurableMark& mark);
std::optional<DurableMark> read_durable_mark(const std::string& directory);

}  // namespace sedge::node
