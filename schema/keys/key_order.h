// Which record is a key's last one, if several partitions hold the key.
//
// A key's partition follows from the number of partitions, which only grows. That proves the order of two records
// without a clock, if both were first stored in the same topic and lie where one of its numbers puts the key, and the
// key has not returned to a partition. Otherwise the later timestamp counts, and at a tie the partition that the key
// has now.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/keys/partition_counts.h"
#include "schema/record_origin.h"

namespace sedge {

// The last record of a key in one partition.
struct KeySighting {
    PartitionIndex partition{};
    std::uint64_t timestamp_ms = 0;
    std::uint64_t source = 0;  // a hash of the mesh and the topic that a link has copied it from; 0: this topic
};

KeySighting sighting_of(PartitionIndex partition, std::uint64_t timestamp_ms,
                        const std::optional<RecordOrigin>& origin);

// True if `one` replaces `other`, which lies in another partition. `counts`: see partition_counts_of().
bool is_later_sighting(ByteView key, const PartitionHistory& counts, const KeySighting& one, const KeySighting& other);

// True if none of the counts puts the key into this partition.
bool is_stray_key(ByteView key, const PartitionHistory& counts, PartitionIndex partition);

// The other partitions in which a topic with this setting may hold the key.
std::vector<PartitionIndex> other_partitions_of(ByteView key, std::string_view grown_from, std::uint32_t partitions,
                                                PartitionIndex partition);

}  // namespace sedge
