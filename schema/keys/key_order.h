// Which record is a key's last one, if several partitions hold the key.
//
// A key's partition follows from the number of partitions, which only grows. That often proves the order without a
// clock. Where it does not, the later timestamp counts, and at a tie the partition that the key has now.
#pragma once

#include <cstdint>

#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge {

// The last record of a key in one partition.
struct KeySighting {
    PartitionIndex partition{};
    std::uint64_t timestamp_ms = 0;
};

// True if `one` replaces `other`, which lies in another of the topic's `partitions`.
bool is_later_sighting(ByteView key, std::uint32_t partitions, const KeySighting& one, const KeySighting& other);

}  // namespace sedge
