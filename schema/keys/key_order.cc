#include "schema/keys/key_order.h"

#include <algorithm>
#include <cassert>
#include <tuple>

#include "schema/batch/crc32c.h"
#include "schema/topics/partitioner.h"

namespace sedge {
namespace {

// The least and the greatest number of partitions under which a key belongs into one partition; 0 if there is none.
struct PartitionCountRange {
    std::uint32_t least = 0, greatest = 0;

    bool follows(const PartitionCountRange& other) const { return other.greatest != 0 && least > other.greatest; }
};

PartitionCountRange counts_for(ByteView key, PartitionIndex partition, const PartitionHistory& counts) {
    PartitionCountRange range;
    for (const std::uint32_t count : counts) {
        if (partition_of_key(key, count) == partition) range = {range.least == 0 ? count : range.least, count};
    }
    return range;
}

// A repeat does not name its topic.
bool have_same_source(std::uint64_t own_mesh, const KeySighting& one, const KeySighting& other) {
    const auto mesh_of = [own_mesh](const KeySighting& each) { return each.mesh == 0 ? own_mesh : each.mesh; };
    return mesh_of(one) == mesh_of(other) && (one.topic == other.topic || one.topic == 0 || other.topic == 0);
}

}  // namespace

KeySighting sighting_of(PartitionIndex partition, const RecordView& record, const std::optional<RecordOrigin>& origin) {
    if (const std::optional<WriteRank> rank = stated_rank(record))
        return {partition, 0, record.timestamp_ms, rank->mesh};
    if (!origin) return {partition, 0, record.timestamp_ms};
    return {partition, crc32c(as_bytes(origin->topic)) | 1U, record.timestamp_ms, mesh_tag(origin->mesh_id)};
}

bool is_later_sighting(ByteView key, const PartitionHistory& counts, std::uint64_t own_mesh, const KeySighting& one,
                       const KeySighting& other) {
    const PartitionCountRange first = counts_for(key, one.partition, counts);
    const PartitionCountRange second = counts_for(key, other.partition, counts);
    if (have_same_source(own_mesh, one, other) && (first.follows(second) || second.follows(first)))
        return first.follows(second);
    return std::tie(one.timestamp_ms, first.greatest, one.partition) >
           std::tie(other.timestamp_ms, second.greatest, other.partition);
}

std::size_t last_sighting(ByteView key, const PartitionHistory& counts, std::uint64_t own_mesh,
                          std::span<const KeySighting> sightings) {
    assert(!sightings.empty());
    const auto is_followed = [&](const KeySighting& one) {
        const PartitionCountRange range = counts_for(key, one.partition, counts);
        return counts.size() > 1 && std::ranges::any_of(sightings, [&](const KeySighting& other) {
                   return have_same_source(own_mesh, one, other) &&
                          counts_for(key, other.partition, counts).follows(range);
               });
    };
    std::optional<std::size_t> last;
    for (std::size_t i = 0; i < sightings.size(); ++i) {
        if (is_followed(sightings[i])) continue;
        if (!last || is_later_sighting(key, counts, own_mesh, sightings[i], sightings[*last])) last = i;
    }
    return last.value_or(0);
}

bool is_stray_key(ByteView key, const PartitionHistory& counts, PartitionIndex partition) {
    return std::none_of(counts.rbegin(), counts.rend(),
                        [&](std::uint32_t count) { return partition_of_key(key, count) == partition; });
}

std::vector<PartitionIndex> other_partitions_of(ByteView key, std::string_view grown_from, std::uint32_t partitions,
                                                PartitionIndex partition) {
    std::vector<bool> may_hold(partitions, grown_from == kUnknownGrowth);
    for (const std::uint32_t count : partition_counts_of(grown_from, partitions))
        may_hold[partition_of_key(key, count).value] = true;
    std::vector<PartitionIndex> others;
    for (PartitionIndex each{0}; each.value < partitions; ++each.value) {
        if (may_hold[each.value] && each != partition) others.push_back(each);
    }
    return others;
}

}  // namespace sedge
