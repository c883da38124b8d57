// Which record is a key's last one, if several partitions hold the key.
//
// A key's partition follows from the number of partitions, which only grows. That proves the order of two records
// without a clock, if both were first stored in the same topic and lie where one of its numbers puts the key, and the
// key has not returned to a partition. Otherwise the later timestamp counts, and at a tie the partition that the key
// has now. A repeat (write_rank.h) stands for the write that it repeats, so that linked meshes agree whichever they
// hold.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/keys/partition_counts.h"
#include "schema/keys/write_rank.h"
#include "schema/record_origin.h"

namespace sedge {

// The last record of a key in one partition.
struct KeySighting {
    PartitionIndex partition{};
    std::uint32_t topic = 0;  // a hash of the topic that a link has copied it from; 0: this topic, or it is a repeat
    std::uint64_t timestamp_ms = 0;
    std::uint64_t mesh = 0;  // the mesh_tag() of the mesh that has stored it first; 0: it is no copy and no repeat
};

KeySighting sighting_of(PartitionIndex partition, const RecordView& record, const std::optional<RecordOrigin>& origin);

// True if `one` replaces `other`, which lies in another partition. `counts`: see partition_counts_of(). `own_mesh` is
// the mesh_tag() of the topic's mesh, and matters only with several counts.
bool is_later_sighting(ByteView key, const PartitionHistory& counts, std::uint64_t own_mesh, const KeySighting& one,
                       const KeySighting& other);

// The index of the last one among a key's records in different partitions. Three records can replace each other in a
// circle, so those that another one is proved to follow drop out first. Requires a sighting.
std::size_t last_sighting(ByteView key, const PartitionHistory& counts, std::uint64_t own_mesh,
                          std::span<const KeySighting> sightings);

// True if none of the counts puts the key into this partition.
bool is_stray_key(ByteView key, const PartitionHistory& counts, PartitionIndex partition);

// The other partitions in which a topic with this setting may hold the key.
std::vector<PartitionIndex> other_partitions_of(ByteView key, std::string_view grown_from, std::uint32_t partitions,
                                                PartitionIndex partition);

}  // namespace sedge
