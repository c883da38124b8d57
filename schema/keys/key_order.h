// Which record is a key's last one, if several partitions hold the key.
//
// A key's partition follows from the number of partitions, which only grows. That proves the order without a clock,
// unless the key has returned to a partition. Then the later timestamp counts, and at a tie the partition that the key
// has now.
#pragma once

#include <cstdint>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/keys/partition_counts.h"

namespace sedge {

// The last record of a key in one partition.
struct KeySighting {
    PartitionIndex partition{};
    std::uint64_t timestamp_ms = 0;
};

// True if `one` replaces `other`, which lies in another partition. `counts`: see partition_counts_of(). If they do not
// explain both sightings, the topic may have had any smaller number of partitions.
bool is_later_sighting(ByteView key, const PartitionCounts& counts, const KeySighting& one, const KeySighting& other);

// The other partitions that the key had before it was last in this one.
std::vector<PartitionIndex> partitions_before(ByteView key, const PartitionCounts& counts, PartitionIndex partition);

}  // namespace sedge
