// Finds the files that may hold lines of a followed path.
#pragma once

#include "client/cli/ship/state.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kMaxRotatedFiles = 1'000;  // of one path

struct ListedFile {
    // other: only its inode suggests that it is one of the track's files.
    enum class Name : std::uint8_t { other, rotated, live };

    std::string path;
    std::uint64_t inode = 0;
    Name name = Name::other;
    std::pair<std::int64_t, std::int64_t> modified{};  // seconds and nanoseconds

    bool operator==(const ListedFile& that) const { return path == that.path && inode == that.inode; }
};

// For app.log: app.log.1, app.log-20250301, app.log.old, app.1.log, app-2025-03-01.log, each also with .old or .bak,
// and then .gz.
bool is_rotated_name(std::string_view live, std::string_view name);

// A rotated file of the path that another program than gzip has compressed; empty if there is none.
std::string unreadable_archive_of(const std::string& path);

// Oldest first, and the path itself last. A missing directory has no files.
Result<std::vector<ListedFile>> list_files(const Track& track);

}  // namespace sedge::cli::ship
