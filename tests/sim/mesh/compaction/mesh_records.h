// The records of simulated clients. Each has a label that no other record has: its value, or in a tombstone a header.
#pragma once

#include <string>
#include <vector>

#include "schema/record_batch.h"
#include "schema/response.h"
#include "schema/topics/partitioner.h"
#include "tests/sim/mesh/mesh_topics.h"
#include "tests/sim/random.h"

namespace sedge::sim {

inline std::string label_of(const RecordView& record) {
    return std::string(as_text(record.value ? *record.value : record.headers.at(0).value));
}

inline std::string label_of(const PlainRecord& record) {
    return std::string(as_text(record.value ? *record.value : record.headers.at(0).second));
}

// Some keys change all the time and others seldom, so that a value may be old when its tombstone comes.
inline void add_keyed_record(BatchBuilder& builder, const std::string& label, Random& random, const MeshTopic& topic,
                             PartitionIndex partition) {
    std::string key = "k" + std::to_string(random.below(random.one_in(2) ? 8 : 200));
    // Such a topic refuses the keys of other partitions.
    while (topic.has_fixed_partitions && partition_of_key(as_bytes(key), topic.partitions) != partition) key += '.';
    if (random.one_in(4)) return builder.add(1'000, as_bytes(key), std::nullopt, {{"label", as_bytes(label)}});
    builder.add(1'000, as_bytes(key), as_bytes(label));
}

}  // namespace sedge::sim
