#include "schema/keys/key_order.h"

#include <tuple>

#include "schema/topics/partitioner.h"

namespace sedge {
namespace {

// The least and the greatest number of partitions under which a key belongs into one partition; 0 if there is none.
struct PartitionCountRange {
    std::uint32_t least = 0, greatest = 0;

    bool follows(const PartitionCountRange& other) const { return other.greatest != 0 && least > other.greatest; }
};

PartitionCountRange counts_for(ByteView key, PartitionIndex partition, std::uint32_t partitions) {
    PartitionCountRange range;
    for (std::uint32_t count = partition.value + 1; count <= partitions; ++count) {
        if (partition_of_key(key, count) != partition) continue;
        range = {range.least == 0 ? count : range.least, count};
    }
    return range;
}

}  // namespace

bool is_later_sighting(ByteView key, std::uint32_t partitions, const KeySighting& one, const KeySighting& other) {
    const PartitionCountRange first = counts_for(key, one.partition, partitions);
    const PartitionCountRange second = counts_for(key, other.partition, partitions);
    if (first.follows(second) || second.follows(first)) return first.follows(second);
    return std::tie(one.timestamp_ms, first.greatest, one.partition) >
           std::tie(other.timestamp_ms, second.greatest, other.partition);
}

}  // namespace sedge
