// The named LMDB databases of a sealed segment: `index`, `topics` and `meta`. They let other programs read a segment
// with only an LMDB binding; docs/design/storage.md defines them. The node never reads them. It uses the index block
// (segment_index.h), which has checksums and needs no memory map.
#pragma once

#include <cstdint>

#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/lmdb_file.h"
#include "node/io/storage/segment/segment_index.h"
#include "node/io/storage/topic_table.h"

namespace sedge::node {

struct SegmentDatabases {
    const SegmentRecord& record;
    std::uint64_t node_id;
    const SegmentIndexBuilder& index;
    const TopicTable& topics;
};

// An upper bound on what write_databases() adds to the file.
std::uint64_t database_bytes(const SegmentDatabases& databases);

// Commits the databases after the last value of `file`, and does not sync. `meta` is in the last commit.
Status write_databases(const SegmentDatabases& databases, LmdbFile& file);

}  // namespace sedge::node
