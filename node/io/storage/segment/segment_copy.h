// Writes the segment that takes the place of others: a file with what lives in them, and its index. One thread.
//
// It has the values and entries of any segment (segment_format.h), but no checkpoint: a start
// finds that in newer segments. Only what verifies is copied; if anything that should live does not, there is no copy.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/io/os/file.h"
#include "node/io/storage/journal_catalogue.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_builder.h"
#include "node/io/storage/segment/segment_index.h"

namespace sedge::node {

class SegmentCopy {
  public:
    enum class Outcome : std::uint8_t {
        good,
        damaged,  // records are not what was stored: their segment has to stay as it is
        failed,   // the disk refused, or is full
        stopped,  // by `pause`
    };
    // Called whenever a piece has been written and synced, to let others have the disk. False: stop.
    using Pause = std::function<bool()>;

    // Of a segment `id` whose values count from `first_sequence` on.
    SegmentCopy(std::uint64_t id, std::uint64_t first_sequence, std::uint64_t owner, Pause pause, std::uint64_t nonce = new_segment_nonce());

    // Makes the file at `path`, with room for so many bytes of records.
    Outcome begin(const std::string& path, std::uint64_t expected_bytes, DiskSpace::Claim claim);
    // Adds what lives in a segment; the oldest one comes first.
    Outcome add(const JournalCatalogue::Living& source);
    // Then all of the file is on the disk, and record() and index() tell of it. Its name is not: that is the caller's to give.
    Outcome finish(const TopicTable& topics);

    const SegmentRecord& record() const { return record_; }
    const std::shared_ptr<const SegmentIndex>& index() const { return index_; }
    std::uint64_t file_bytes() const { return builder_.file().size_bytes(); }

  private:
    Outcome add_partition(const JournalCatalogue::Living& source, const std::shared_ptr<const File>& file, const JournalCatalogue::Records& living);
    Outcome add_batch(const PartitionId& partition, ByteView batch);
    void begin_value();
    Outcome write_value();

    const Pause pause_;
    const std::uint64_t owner_;  // see ValueHeader
    SegmentRecord record_;
    SegmentBuilder builder_;
    struct Gathered {
        PartitionId partition;
        BatchHeader header;
        std::uint64_t entry_at;  // in value_
        std::uint64_t min_timestamp_ms;
    };
    Buffer value_;                    // the one that is being gathered
    std::vector<Gathered> gathered_;  // its batches
    SegmentIndexBuilder built_;
    std::shared_ptr<const SegmentIndex> index_;
};

}  // namespace sedge::node
