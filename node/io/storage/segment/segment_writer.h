// Writes one segment through LMDB: one value per group commit, appended in the order of its sequence. One thread at a time, but for sync().
//
// LMDB maps only files that this process has just prepared (see SegmentStore), never one that a crash left behind.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/io/os/direct_file.h"
#include "node/io/os/file.h"
#include "node/io/os/range_sync.h"
#include "node/io/storage/segment/lmdb_file.h"
#include "node/io/storage/segment/segment_format.h"
#include "schema/status.h"

namespace sedge::node {

class SegmentWriter {
  public:
    // A batch's place, for the index.
    struct Placed {
        PartitionId partition;
        std::uint64_t entry_at = 0;
        std::uint64_t stored_bytes = 0;
        SharedBytes batch;
    };
    struct Commit {
        std::vector<Placed> batches;
        std::vector<PartitionId> logs_begun;  // anew: what earlier segments hold of them is dead once this is durable
        std::uint64_t value_bytes = 0;
        std::uint64_t written_bytes = 0;  // whole pages, and about what LMDB's tree and meta pages take
    };

    // Opens a prepared file of `file_bytes`. An error text on failure.
    static Result<std::unique_ptr<SegmentWriter>> open(const std::string& path, std::uint64_t id, std::uint64_t nonce, std::uint64_t file_bytes,
                                                       Blocks blocks, std::uint64_t owner = 0);
    SegmentWriter(const SegmentWriter&) = delete;
    SegmentWriter& operator=(const SegmentWriter&) = delete;

    // Commits the entries of all `writes` as the value `sequence`. The system has it then; sync() makes it durable. An error is final:
    // what reached the file is unknown. `durable_to`: the newest sequence that is on the disk for sure.
    // `sync_follows`: the caller means to call sync() soon, perhaps after some more of these.
    Status commit(std::uint64_t sequence, std::uint64_t durable_to, bool sync_follows, std::span<const JournalWrite> writes, Commit& done);
    // A value that no sync was to follow stays open until take_unsynced(). True if these writes can be added to it.
    bool can_gather(std::span<const JournalWrite> writes) const;
    // Adds them, so that they share its pages and its sequence number. Otherwise as commit().
    Status gather(std::uint64_t durable_to, std::span<const JournalWrite> writes, Commit& done);
    // True while syncs follow each other without a pause. Their speed then matters more than the bytes written.
    void set_busy(bool is_busy) { is_busy_ = is_busy; }

    // Bytes of the file.
    struct Extent {
        std::uint64_t begin = 0;
        std::uint64_t end = 0;
    };
    // All that was committed since the last call, and perhaps more. The next sync() has to be told.
    [[nodiscard]] Extent take_unsynced();
    // Makes it durable. Any thread, also beside commit(), but one at a time.
    Status sync(const Extent& committed);

    // Where a block behind everything written would begin; page aligned.
    std::uint64_t end_of_pages() const { return lmdb_->end_of_pages(); }
    // For the named databases, after the last commit().
    LmdbFile& lmdb() { return *lmdb_; }
    std::uint64_t id() const { return id_; }
    std::uint64_t nonce() const { return nonce_; }

  private:
    SegmentWriter(std::unique_ptr<LmdbFile> lmdb, std::uint64_t id, std::uint64_t nonce, std::uint64_t file_bytes, Blocks blocks);
    void wrote(std::uint64_t begin, std::uint64_t end, bool write_out);
    Status commit_as_value(const ValueHeader& header, bool sync_follows, std::span<const JournalWrite> writes, Commit& done);
    Status commit_in_arena(const ValueHeader& header, bool sync_follows, std::span<const JournalWrite> writes, Commit& done);
    Status open_arena(std::uint64_t sequence, std::uint64_t least_bytes, Commit& done);
    Status fill_arena(std::uint64_t sequence, std::uint64_t size_bytes, Commit& done);

    std::unique_ptr<LmdbFile> lmdb_;
    const std::uint64_t id_;
    const std::uint64_t nonce_;
    std::uint64_t owner_ = 0;  // see ValueHeader
    const std::uint64_t file_bytes_;
    const Blocks blocks_;
    const std::size_t page_bytes_;
    std::optional<RangeSync> disk_;
    Extent unsynced_;
    std::uint64_t told_to_ = 0;  // so far at least LMDB's meta pages tell, once the sync under way has succeeded
    std::uint64_t last_value_bytes_ = 0;
    // What is left of the arena: see segment_writer.cc.
    std::uint64_t arena_at_ = 0;
    std::uint64_t arena_end_ = 0;
    std::uint64_t arena_bytes_ = 0;      // all of it
    std::uint64_t filled_to_ = 0;        // where its zeros end
    std::uint64_t filled_sequence_ = 0;  // of the first value behind the newest filling
    bool is_busy_ = false;
    struct OpenValue {
        ValueHeader header;
        std::uint64_t position;
    };
    std::optional<OpenValue> open_;  // the newest value in the arena, if it may grow; no sync has covered its pages
    std::optional<DirectFile> pages_;
};

// The first pages of an empty LMDB file of this size, as LMDB itself writes them.
Result<Buffer> empty_lmdb_pages(std::uint64_t map_bytes);

}  // namespace sedge::node
