// Makes a segment's index again from the segment itself: after a crash, and where the stored index is damaged.
#pragma once

#include <cstdint>
#include <vector>

#include "node/io/storage/segment/segment_index.h"
#include "node/io/storage/segment/segment_scan.h"

namespace sedge::node {

struct RebuiltIndex {
    SegmentIndexBuilder index;
    bool is_whole = true;  // false: some entry's header is damaged; what it held is not in the index
    struct Lost {
        PartitionId partition;
        Offset base, end;
    };
    std::vector<Lost> lost;  // batches whose own header is damaged
    bool was_refused = false;  // the disk did not let all be read: another time there may be more
};

RebuiltIndex rebuild_index(const File& file, const std::vector<ScannedValue>& values);

}  // namespace sedge::node
