// Builds a sealed segment in a new file, through LMDB: the values, the named databases, then the index block.
// The cleaner uses it for its copies and rewrites. One thread. The caller names and lists the file afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/io/os/file.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/lmdb_file.h"
#include "node/io/storage/segment/segment_index.h"
#include "node/io/storage/space/disk_space.h"
#include "node/io/storage/topic_table.h"

namespace sedge::node {

// A method that returns false or nothing has met a full or failing disk. The file is then useless.
class SegmentBuilder {
  public:
    // Creates the file, and allocates `expected_bytes` for it. It grows only as far as `claim` covers it.
    bool begin(const std::string& path, std::uint64_t expected_bytes, DiskSpace::Claim claim = {});
    // Adds a value with its header, and returns its position in the file.
    std::optional<std::uint64_t> append(std::uint64_t sequence, ByteView value);
    // Commits and syncs the values so far. They can then be read from file().
    bool sync();
    // Completes and syncs the file, sets record.used_bytes, and returns the index as read back from the file.
    std::shared_ptr<const SegmentIndex> finish(SegmentRecord& record, std::uint64_t node_id,
                                               const SegmentIndexBuilder& index, const TopicTable& topics);

    const File& file() const { return file_; }

  private:
    bool may_grow_by(std::uint64_t bytes);

    DiskSpace::Claim claim_;
    std::uint64_t uncommitted_bytes_ = 0;
    File file_;
    std::unique_ptr<LmdbFile> lmdb_;
};

}  // namespace sedge::node
