// Writes and reads the batches of one partition in a backup.
#pragma once

#include <functional>

#include "client/cli/backup/directory.h"
#include "schema/record_batch.h"

namespace sedge::cli::backup {

// Keeps files well below the 4 GB of FAT32, and bounds what a tool that copies changed files has to copy again.
inline constexpr std::uint64_t kFullFileBytes = 256U << 20U;

// Appends to the files of `partition` and keeps it up to date. The caller may put it into a manifest only after sync(),
// and never after a failure.
class RecordWriter {
  public:
    RecordWriter(const Directory& directory, PartitionPlace place, PartitionCopy& partition,
                 std::uint64_t full_file_bytes = kFullFileBytes)
        : directory_(directory), place_(place), partition_(partition), full_file_bytes_(full_file_bytes) {}

    // Requires a verified batch that begins at the partition's end.
    Status append(ByteView batch);
    Status sync();

  private:
    Status write_failed() const;

    const Directory& directory_;
    const PartitionPlace place_;
    PartitionCopy& partition_;
    const std::uint64_t full_file_bytes_;
    OpenFile file_;
};

// Returns the batches that end after `from`, in order. It verifies each batch, its place among the gaps, and each file
// that it reads to the end.
class RecordReader {
  public:
    RecordReader(const Directory& directory, PartitionPlace place, const PartitionCopy& partition, Offset from);

    // Empty after the last batch.
    Result<Buffer> next();

  private:
    Result<Buffer> read_batch();
    Status read_into(MutableBytes out);
    Status damaged_file(const std::string& why) const;

    const Directory& directory_;
    const PartitionPlace place_;
    const PartitionCopy& partition_;
    const Offset from_;
    std::size_t index_ = 0;  // of the file at hand
    OpenFile file_;
    RecordFile read_;  // the part of that file that has been read
};

// Reads all of a partition, and parses every record as a node would. `on_batch` gets each batch's size.
Status verify_partition(const Directory& directory, PartitionPlace place, const PartitionCopy& partition,
                        const std::function<void(std::size_t)>& on_batch);

}  // namespace sedge::cli::backup
