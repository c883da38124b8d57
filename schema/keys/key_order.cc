#include "schema/keys/key_order.h"

#include <algorithm>
#include <numeric>
#include <tuple>

#include "schema/topics/partitioner.h"

namespace sedge {
namespace {

// The least and the greatest number of partitions under which a key belongs into one partition; 0 if there is none.
struct PartitionCountRange {
    std::uint32_t least = 0, greatest = 0;

    bool follows(const PartitionCountRange& other) const { return other.greatest != 0 && least > other.greatest; }
};

PartitionCountRange counts_for(ByteView key, PartitionIndex partition, const PartitionCounts& counts) {
    PartitionCountRange range;
    for (const std::uint32_t count : counts) {
        if (partition_of_key(key, count) == partition) range = {range.least == 0 ? count : range.least, count};
    }
    return range;
}

}  // namespace

bool is_later_sighting(ByteView key, const PartitionCounts& counts, const KeySighting& one, const KeySighting& other) {
    PartitionCountRange first = counts_for(key, one.partition, counts);
    PartitionCountRange second = counts_for(key, other.partition, counts);
    if (first.greatest == 0 || second.greatest == 0) {
        PartitionCounts all(counts.back());
        std::iota(all.begin(), all.end(), 1U);
        first = counts_for(key, one.partition, all);
        second = counts_for(key, other.partition, all);
    }
    if (first.follows(second) || second.follows(first)) return first.follows(second);
    return std::tie(one.timestamp_ms, first.greatest, one.partition) >
           std::tie(other.timestamp_ms, second.greatest, other.partition);
}

std::vector<PartitionIndex> partitions_before(ByteView key, const PartitionCounts& counts, PartitionIndex partition) {
    const std::uint32_t greatest = counts_for(key, partition, counts).greatest;
    std::vector<PartitionIndex> before;
    for (const std::uint32_t count : counts) {
        if (count >= greatest) break;
        const PartitionIndex earlier = partition_of_key(key, count);
        if (earlier != partition && std::ranges::count(before, earlier) == 0) before.push_back(earlier);
    }
    return before;
}

}  // namespace sedge
