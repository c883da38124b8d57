// Writes the journal's stream: group commits into the open segment, rolls, seals, and the list of segments. One thread at a time, but for flush().
//
// Order that a crash at any point may rely on: a file is listed before anything in it is promised; a value is promised after its sync;
// a segment is sealed after its index is synced; a dead segment is unlisted before its file goes.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "node/io/os/segment_size.h"
#include "node/io/storage/durable_mark.h"
#include "node/io/os/health_board.h"
#include "node/io/storage/journal.h"
#include "node/io/storage/journal_catalogue.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_store.h"
#include "node/io/storage/segment/segment_writer.h"
#include "node/io/storage/topic_table.h"

namespace sedge::node {

class JournalWriter {
  public:
    JournalWriter(const JournalOptions& options, JournalCatalogue& catalogue, SegmentStore& store, HealthBoard& health);

    // Where an earlier process ended. `next_id`: of the first segment to come.
    void resume(Manifest manifest, std::uint64_t next_id);
    Manifest& manifest() { return manifest_; }

    // True once a segment is open: before that the first write must roll.
    bool is_open() const { return segment_ != nullptr; }
    // Begins a new segment. Its first commit, the checkpoint, is synced in any case.
    void roll(std::uint64_t checkpoint_bytes);
    // Hands the writes to the system; they are in the catalogue then. Does one of them ask for a sync?
    bool write(std::span<const JournalWrite> group);
    bool has_unsynced() const { return durable_to_ < written_to(); }
    // Commits that nobody waits for are on the disk some time later at the latest. Time from now on until that has to be done.
    std::chrono::steady_clock::duration until_lazy_sync() const;
    // Makes durable what is written.
    void sync();
    // The same in its parts, so that another thread may write() during the longest, which is flush().
    void begin_sync();
    void flush();
    void synced();
    // The time until the newest synced commit needs a durable mark; nullopt if a mark or a later value vouches for it.
    std::optional<std::chrono::steady_clock::duration> until_mark() const;
    void mark_if_due();
    // Gives up the segments in which nothing is alive.
    void retire_dead_segments();
    // Before the first roll, if there is no file for it: gives up the dead segments that a start from the checkpoint in this one does not need.
    void retire_unneeded_segments(std::uint64_t checkpoint_id);
    // Lists `copy` in the place of these neighbours, durably, and answers them. Empty: one of them has gone meanwhile, and nothing happened.
    std::vector<std::shared_ptr<Segment>> replace_segments(const std::vector<std::uint64_t>& ids, const SegmentRecord& record,
                                                           std::shared_ptr<Segment> copy);
    // Durably renames the file at `path`, a rewrite of a sealed segment, over that segment. Returns the old segment, or nullptr if nothing changed.
    std::shared_ptr<Segment> install_rewrite(const SegmentRecord& record, const std::string& path, std::shared_ptr<const SegmentIndex> index);
    const TopicTable& topics() const { return topics_; }
    // Syncs and seals the open segment, if there is one. `is_closing`: no other follows.
    void seal(bool is_closing);

    // Any thread.
    struct Counts {
        std::atomic<std::uint64_t> commits = 0, syncs = 0, bytes_stored = 0, bytes_written = 0, sync_time_us = 0;
        std::atomic<std::uint64_t> synced_to = 0;  // the newest commit that is on the disk
    };
    const Counts& counts() const { return counts_; }

  private:
    std::uint64_t written_to() const { return next_sequence_ - 1; }
    void note_pace();
    void note_empty_logs();
    void note_copy_ends(const JournalEntry& entry);
    void open_segment(std::uint64_t id, std::uint64_t nonce, const SegmentStore::Taken& file);
    void retire(const std::vector<std::shared_ptr<Segment>>& dead, std::uint64_t expired_to);
    bool add_databases(const File& file, const SegmentRecord& record, const SegmentIndexBuilder& index, DiskSpace::Claim& claim);
    void forget_missing_segments(std::uint64_t expired_to);
    void store_manifest();
    [[noreturn]] void die(const Status& status);

    const JournalOptions& options_;
    JournalCatalogue& catalogue_;
    SegmentStore& store_;
    HealthBoard& health_;
    std::uint64_t file_bytes_ = 0;  // of the open segment
    bool is_last_ = false;          // see JournalRoom::is_last

    Manifest manifest_;
    Manifest stored_;  // as the disk has it
    std::uint64_t next_id_ = 1;
    std::uint64_t next_sequence_ = 1;
    std::uint64_t durable_to_ = 0;
    std::unique_ptr<SegmentWriter> segment_;
    struct Sync {
        std::uint64_t to = 0;  // the newest commit that it covers
        SegmentWriter::Extent written;
    };
    Sync syncing_;  // the one under way, or the last
    std::chrono::steady_clock::time_point unsynced_since_;
    std::uint64_t unsynced_bytes_ = 0;  // that no sync has begun for
    bool has_unsynced_state_ = false;   // among those is more than running time
    std::chrono::steady_clock::time_point synced_at_;
    std::uint64_t vouched_to_ = 0;  // the newest commit that a later value or the mark calls durable
    unsigned prompt_syncs_ = 0;     // see note_pace()
    struct BegunLog {
        std::uint64_t sequence;
        PartitionId partition;
    };
    std::vector<BegunLog> logs_begun_;  // not yet on the disk
    bool has_checkpoint_ = false;       // this process has written one
    TopicTable topics_;
    Counts counts_;
};

// The problem of a journal that keeps segments because a start could not read all of it.
inline constexpr const char* kKeptProblem = "kept_segments";

}  // namespace sedge::node
