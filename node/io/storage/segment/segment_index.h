// Where the batches of each partition are, in one segment: runs of batches that follow each other in one value. Built while a segment is
// written (or scanned), and written behind its values when it is sealed.
//
//   index block, page aligned: u32 magic "SGIX"  u32 CRC-32C of segment nonce, the next 24 bytes and the directory
//                              u64 partitions  u64 runs  u64 flags (1: the file is a complete LMDB file, see segment_databases.h)
//   directory: per partition, sorted: 16 topic id  u32 partition  u32 size  u64 first  u64 end  u64 first run  u64 runs
//              u64 max_timestamp_ms. `size`: of its entries, in units of 4 KB, rounded up; 0 (written before there was a cleaner): unknown
//   runs: per partition by rising offset: u64 base  u64 end  u64 position of the first entry header  u64 bytes  u64 max_timestamp_ms
//         u32 CRC-32C of these, and of the next field unless that is 0  u32 spread
//         `spread`: 0, unknown; else no record is `spread` seconds or more older than max_timestamp_ms
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "node/io/os/file.h"
#include "node/io/storage/segment/segment_format.h"
#include "schema/record_batch.h"

namespace sedge::node {

// Of several batches. A lookup reads on from a run's beginning, so a run must not be long.
inline constexpr std::uint64_t kMaxRunBytes = 256u << 10;

struct BatchRun {
    Offset base;
    Offset end;
    std::uint64_t position = 0;  // of the first entry header in the file
    std::uint64_t bytes = 0;     // from there to the end of the last entry
    std::uint64_t max_timestamp_ms = 0;
    std::uint64_t min_timestamp_ms = 0;  // no record is older; 0 where that is not known
};

// The earliest timestamp in a verified batch; UINT64_MAX if it has no record.
std::uint64_t min_timestamp_of(ByteView batch);

// How many runs a lookup brings: as many as hold `bytes`, but no more than `count`.
struct RunLimit {
    std::size_t count;
    std::uint64_t bytes = UINT64_MAX;
};

// What a segment holds of one partition.
struct IndexSpan {
    PartitionId partition;
    Offset first;
    Offset end;
    std::uint64_t max_timestamp_ms = 0;
    std::uint64_t first_run = 0;  // of the index block
    std::uint64_t runs = 0;
    std::uint64_t bytes = 0;  // about what its entries take
};

// The index of a segment that is being written, in memory.
class SegmentIndexBuilder {
  public:
    // Batches in the order of the segment. Joins a batch to the run before it when it follows directly and the run stays small.
    void add(const PartitionId& partition, const BatchHeader& batch, std::uint64_t entry_at, std::uint64_t stored_bytes, std::uint64_t min_timestamp_ms = 0);
    // The partition's records from there on are no more. A batch that is added at such an offset says so by itself; one that is lost does not.
    void cut_off(const PartitionId& partition, Offset from);
    // Records that were there, but cannot be read.
    void add_lost(const PartitionId& partition, Offset base, Offset end);

    // nullptr: nothing of it is here.
    const IndexSpan* find(const PartitionId& partition) const;
    // The runs of `partition` from the one that holds `offset`, or the first one behind it.
    std::vector<BatchRun> runs_from(const PartitionId& partition, Offset offset, RunLimit limit) const;
    std::uint64_t runs() const;
    // Calls visit(partition, run) for all runs, ordered by partition and offset.
    template <class Visit>
    void for_each_run(Visit visit) const {
        for (const Part* part : sorted_parts())
            for (const BatchRun& run : part->runs) visit(part->span.partition, run);
    }
    std::uint64_t block_bytes() const;
    // Writes the block at `at`, without ever holding all of it in memory, and does not sync. 0 or an errno value.
    int write(const File& file, std::uint64_t at, std::uint64_t segment_nonce, bool has_databases = false) const;
    // The same bytes, for a block that cannot go to the disk.
    Buffer encode(std::uint64_t segment_nonce) const;

  private:
    struct Part {
        IndexSpan span;
        std::vector<BatchRun> runs;
        std::uint64_t stored_to = 0;  // where the last batch that was added ends in the file
    };
    struct PartitionHash {
        std::size_t operator()(const PartitionId& id) const { return TopicIdHash{}(id.topic) + id.partition.value; }
    };
    std::vector<const Part*> sorted_parts() const;
    // The partition's, made or widened so that it spans these offsets.
    Part& part_spanning(const PartitionId& partition, Offset base, Offset end);
    Buffer encode_header_and_directory(std::uint64_t segment_nonce, bool has_databases) const;

    std::unordered_map<PartitionId, Part, PartitionHash> parts_;
};

// The index of a sealed segment: a directory in memory, the runs on the disk (or in memory, if the disk had no room for them).
// Immutable: any thread.
class SegmentIndex {
  public:
    enum class Outcome : std::uint8_t {
        good,
        failed,   // the disk refused
        damaged,  // what was read is not what was written: make the index again from the segment's values
    };
    struct Runs {
        Outcome outcome = Outcome::good;
        std::vector<BatchRun> runs;
    };

    // Reads the directory of the block at `at`. nullptr if it is damaged, or of another segment.
    static std::shared_ptr<const SegmentIndex> open(const File& file, std::uint64_t at, std::uint64_t segment_nonce);
    static std::shared_ptr<const SegmentIndex> in_memory(Buffer block, std::uint64_t segment_nonce);

    const std::vector<IndexSpan>& spans() const { return spans_; }  // sorted by partition
    bool has_databases() const { return has_databases_; }
    const IndexSpan* find(const PartitionId& partition) const;
    // As SegmentIndexBuilder::runs_from. `file` is the segment's.
    Runs runs_from(const File& file, const PartitionId& partition, Offset offset, RunLimit limit) const;

  private:
    bool read(const File& file, std::uint64_t at, MutableBytes out, bool& failed) const;
    bool parse(const File& file, std::uint64_t at, std::uint64_t segment_nonce);
    Outcome read_runs(const File& file, std::uint64_t number, std::size_t count, std::vector<BatchRun>& out) const;

    std::vector<IndexSpan> spans_;
    std::uint64_t runs_at_ = 0;
    bool has_databases_ = false;
    std::optional<Buffer> block_;  // then positions are of it
};

}  // namespace sedge::node
