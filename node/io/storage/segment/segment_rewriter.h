// Turns sealed segments that lack the named databases into complete LMDB files: those that a crash left open, those
// that were sealed on a full disk, and those of release 0.1. It runs on the cleaner's thread.
//
// A rewrite copies every entry unchanged, checkpoint included, into a new file that then takes the segment's name (see
// JournalWriter::install_rewrite). A segment that does not verify completely is left as it is. Many small values are
// joined and numbered anew, since each would take a page.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "node/io/storage/journal_catalogue.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_builder.h"
#include "node/io/storage/segment/segment_scan.h"
#include "node/io/storage/topic_table.h"

namespace sedge::node {

class SegmentRewriter {
  public:
    using Clock = std::chrono::steady_clock;

    struct Hooks {
        std::function<Manifest()> manifest;
        std::function<TopicTable()> topics;
        // As JournalWriter::install_rewrite.
        std::function<std::shared_ptr<Segment>(const SegmentRecord& record, const std::string& path,
                                               std::shared_ptr<const SegmentIndex> index)>
            replace;
        std::function<bool(std::uint64_t bytes)> has_room_for;
        // Called after each synced piece, to leave the disk to others. False: the journal is closing.
        std::function<bool()> pause;
        DiskSpace space = {};
    };

    SegmentRewriter(std::string directory, std::uint64_t node_id, const JournalCatalogue& catalogue, Hooks hooks);

    // Rewrites the newest segment that needs it. False if there is nothing more to do for now.
    bool rewrite_next();
    // When rewrite_next() will try again after a full or failing disk.
    std::optional<Clock::time_point> retry_at() const { return retry_at_; }

  private:
    enum class Outcome : std::uint8_t { done, damaged, failed };

    std::optional<SegmentRecord> choose() const;
    Outcome rewrite(SegmentRecord record);
    Outcome copy_values(const File& source, std::vector<ScannedValue>& values, SegmentBuilder& builder) const;

    const std::string directory_;
    const std::string temporary_path_;
    const std::uint64_t node_id_;
    const JournalCatalogue& catalogue_;
    const Hooks hooks_;
    std::set<std::uint64_t> damaged_ids_;
    std::optional<Clock::time_point> retry_at_;
    Clock::duration retry_delay_{};
};

}  // namespace sedge::node
