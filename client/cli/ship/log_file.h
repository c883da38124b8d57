// An open log file, plain or gzip, read by the offsets of its text.
#pragma once

#include <memory>
#include <optional>

#include "client/cli/descriptor.h"
#include "client/cli/ship/state.h"

struct gzFile_s;

namespace sedge::cli::ship {

// An I/O error sets `failure`, and results mean nothing from then on. The owner checks it before it acts on any.
class LogFile {
  public:
    LogFile(std::string path, Status& failure);

    std::uint64_t inode() const { return inode_; }
    // The size on disk of a gzip file; 0 for a plain one.
    std::uint64_t packed_bytes() const { return is_packed_ ? disk_bytes() : 0; }
    // Unix times in nanoseconds; 0 if the file system does not tell.
    std::uint64_t created_ns() const;
    std::uint64_t modified_ns() const;
    // Of a gzip file, the first call unpacks all.
    std::uint64_t size();
    // Returns less at the end of the file.
    std::string read(std::uint64_t offset, std::size_t bytes);
    // Absent if the file is shorter.
    std::optional<Mark> mark_at(std::uint64_t offset);
    bool holds(Mark mark) { return mark_at(mark.offset()) == mark; }
    // Compares as many bytes as both have.
    bool begins_like(std::string_view head);
    void sync();
    // Frees the memory for unpacking.
    void rest();

  private:
    std::uint64_t disk_bytes() const;
    std::string unpack(std::uint64_t offset, std::size_t bytes);

    const std::string path_;
    Status& failure_;
    const Descriptor fd_;
    const bool is_packed_;
    std::uint64_t inode_ = 0;
    // Of a gzip file:
    std::unique_ptr<gzFile_s, int (*)(gzFile_s*)> stream_;
    std::string window_;  // the text last unpacked, since going back means starting over
    std::uint64_t window_at_ = 0;
    std::uint64_t measured_packed_bytes_ = 0;
    Mark end_;  // at that size
};

}  // namespace sedge::cli::ship
