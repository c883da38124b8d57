// Finds the files that may hold lines of a followed path.
#pragma once

#include <map>
#include <set>

#include "client/cli/ship/files/file_system.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kMaxListedFiles = 4'000;  // of one path

// Lists a folder once for all paths that are followed in it. `disk` outlives it.
class Folders {
  public:
    // By name. The same pointer means the same entries.
    using Entries = std::shared_ptr<const std::vector<FolderEntry>>;

    explicit Folders(FileSystem& disk) : disk_(disk) {}

    FileSystem& disk() { return disk_; }
    Result<Entries> list(const std::string& folder);
    // The next list() of each folder asks the disk.
    void expire();

  private:
    struct Folder {
        std::vector<FolderEntry> unsorted;
        Entries entries;
        bool is_fresh = false;
    };

    FileSystem& disk_;
    std::map<std::string, Folder> folders_;
};

struct ListedFile {
    // other: only its inode suggests that it is one of the path's files. live: the path, or a match of its pattern.
    enum class Name : std::uint8_t { other, rotated, live };

    std::string path;
    Name name = Name::other;
    std::string match{};   // of a pattern: the matching path that this is, or was before its rotation
    std::string suffix{};  // see rotation_suffix()
    FileFacts facts{};

    bool operator==(const ListedFile& that) const { return path == that.path && facts.inode == that.facts.inode; }
};

struct Listing {
    std::vector<ListedFile> files;
    std::map<std::string, Folders::Entries> folders;  // that were read for it
    std::string foreign_archive;                      // a rotated file that another program than gzip has compressed
};

struct KnownInodes {
    std::set<std::uint64_t> all;
    std::set<std::pair<std::uint64_t, std::uint64_t>> archives;  // with their sizes
};

Result<Listing> list_files(Folders& folders, const std::string& path, bool is_pattern, const KnownInodes& known);
// True if its folders still have the same entries.
bool is_up_to_date(const Listing& listing, Folders& folders);

}  // namespace sedge::cli::ship
