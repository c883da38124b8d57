// Clears a segment that the manifest wrongly calls damaged. Release 0.1 opens a directory of 0.2, cannot decode its
// checkpoints, and marks their segments as damaged although it has not harmed them.
#pragma once

#include "node/io/os/file.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_index.h"

namespace sedge::node {

// True if the sealed segment has all its commits, every entry passes its checksums, and `index` lists every batch.
// Reads the file up to the first damage.
bool is_segment_sound(const File& file, const SegmentRecord& record, const SegmentIndex& index);

}  // namespace sedge::node
