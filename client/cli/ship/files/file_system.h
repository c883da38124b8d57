// All that `sedge ship` asks of a disk. The real one is in ../disk.h, and the simulator has its own.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "schema/status.h"

namespace sedge::cli::ship {

struct FileFacts {
    std::uint64_t inode = 0;  // 0: there is no such file
    std::uint64_t bytes = 0;
    std::uint64_t modified_ns = 0;
    std::uint64_t created_ns = 0;  // 0 if the file system does not keep it
    bool is_regular = true;
    bool operator==(const FileFacts&) const = default;
};

struct FolderEntry {
    std::string name;
    std::uint64_t inode = 0;
    bool operator==(const FolderEntry&) const = default;
};

// Stays readable when its name is removed.
class OpenFile {
  public:
    virtual ~OpenFile() = default;

    virtual Result<FileFacts> facts() = 0;
    // Returns less only at the end of the file.
    virtual Result<std::string> read(std::uint64_t offset, std::size_t bytes) = 0;
    // Only zeros follow this offset. It may lie beyond the file's end.
    virtual std::uint64_t allocated_end() = 0;
    virtual Status sync() = 0;
    // False if it is deleted.
    virtual bool has_name() = 0;
    // Whether a process has the file open for writing; absent if the system does not say.
    virtual std::optional<bool> has_writer() = 0;
};

class FileSystem {
  public:
    virtual ~FileSystem() = default;

    // A missing folder has no entries.
    virtual Result<std::vector<FolderEntry>> list(const std::string& folder) = 0;
    // Follows symbolic links.
    virtual Result<FileFacts> examine(const std::string& path) = 0;
    // An absolute path; empty if `path` is no symbolic link.
    virtual std::string link_target(const std::string& path) = 0;
    // busy: the cause is not the file's, or the file has just gone.
    virtual Result<std::unique_ptr<OpenFile>> open_file(const std::string& path) = 0;
};

}  // namespace sedge::cli::ship
