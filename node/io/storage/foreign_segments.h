// Keeps segments of other nodes out of the journal.
//
// A foreign segment brings its own checkpoint, which would replace this node's topics. So before recovery reads any
// segment, each foreign one is renamed to NAME.seg.foreign. Its content is never changed or deleted.
//
// Every value header names the node that wrote it. For format 1, see old_formats/ownerless_segments.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/io/os/health_board.h"
#include "node/io/storage/durable_mark.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_scan.h"

namespace sedge::node {

// One thread at a time.
class ForeignSegments {
  public:
    ForeignSegments(std::string directory, std::uint64_t node_id, HealthBoard& health)
        : directory_(std::move(directory)), node_id_(node_id), health_(health) {}

    // True if the manifest was copied from another node together with that node's newest segment.
    bool is_foreign(const Manifest& manifest) const;
    // Renames the foreign segments, and reports all renamed files to health. `manifest` is null if it was lost.
    Status set_aside(const Manifest* manifest, const std::optional<DurableMark>& mark);
    // Withdraws the report of each file that the operator has removed. True if there was one.
    bool forget_removed();

  private:
    File open(std::uint64_t id) const;
    bool has_other_owner(const ValueHeader& header) const { return header.owner != 0 && header.owner != node_id_; }
    bool was_overwritten(const SegmentRecord& record) const;
    Status rename_aside(std::uint64_t id) const;
    void report();

    const std::string directory_;
    const std::uint64_t node_id_;
    HealthBoard& health_;
    std::vector<std::string> reported_;
};

}  // namespace sedge::node
