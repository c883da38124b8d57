// Tells whether one segment directly follows another in the same journal, from their contents alone.
#pragma once

#include <cstdint>

#include "node/io/os/file.h"

namespace sedge::node {

// True if the first commit of `later` is the next one after the last of `earlier`, and its checkpoint has exactly the
// topics and end offsets that `earlier` leaves. Sequence numbers alone prove nothing: all journals count from 1.
bool is_next_segment(const File& earlier, std::uint64_t earlier_id, const File& later, std::uint64_t later_id);

}  // namespace sedge::node
