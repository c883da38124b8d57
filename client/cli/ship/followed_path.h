// Keeps the files of one path open through their rotations, and reads the lines that follow a cursor.
#pragma once

#include "client/cli/ship/survey.h"

namespace sedge::cli::ship {

// Deleted files of one path that are kept open, and so keep their space, until their lines are stored.
inline constexpr std::size_t kMaxHeldFiles = 64;
inline constexpr std::uint64_t kMaxHeldBytes = 256U << 20;
// A rotated file counts as finished when it has not grown for so long.
inline constexpr std::uint64_t kQuietMs = 5'000;

struct ReadLimits {
    std::size_t line_bytes = 0;        // a longer line is read in pieces
    std::size_t batch_bytes = 0;       // exceeded only by a single line
    std::size_t bytes_per_record = 0;  // besides its line
};

struct Lines {
    std::uint32_t generation = 0;
    std::uint64_t offset = 0;
    Mark end{};
    std::vector<std::string> values{};
    bool is_piece = false;              // the one value is not the end of its line
    bool is_delayed = false;            // there are no values yet, but there will be without a further write
    std::uint32_t delimiter_bytes = 0;  // behind each value
};

struct Loss {
    std::uint64_t bytes = 0;
    bool may_be_more = false;
};

// `track` outlives it.
class FollowedPath {
  public:
    FollowedPath(Track& track, std::string delimiter, bool begins_at_end)
        : track_(track), delimiter_(std::move(delimiter)), begins_at_end_(begins_at_end) {}
    FollowedPath(const FollowedPath&) = delete;
    FollowedPath& operator=(const FollowedPath&) = delete;

    // Notices growth and rotation. After a failure nothing has changed.
    Status look(std::uint64_t now_ms);
    // Call it with a cursor that was read from the mesh: its checksum may show that a file was taken for another.
    Status confirm(const OriginCursor& cursor, std::uint64_t now_ms);
    // The next lines as of the last look, all of one generation. Requires a successful look.
    Result<Lines> read(const OriginCursor& cursor, const ReadLimits& limits);
    // Closes deleted files that are stored, and returns what has left the disk unstored since the last call.
    Loss settle(const OriginCursor& cursor);

  private:
    struct Activity {
        std::uint64_t grown_ms = 0;
        std::uint64_t live_ms = 0;  // when it was last the newest
    };

    bool try_look(std::uint64_t now_ms);
    void skip_history(Track& track, const OpenGenerations& open) const;
    void note_activity(const Track& next, std::uint64_t now_ms);
    void limit_held_files();
    bool is_finished(const Generation& generation) const;
    Lines read_from(const Generation& generation, std::uint64_t offset, const ReadLimits& limits);

    Track& track_;
    const std::string delimiter_;
    const bool begins_at_end_;
    Status failure_;                                            // of the files below
    std::map<std::uint64_t, std::shared_ptr<LogFile>> listed_;  // by inode
    OpenGenerations open_;
    std::map<std::uint32_t, Activity> activity_;
    std::uint64_t looked_ms_ = 0;
};

}  // namespace sedge::cli::ship
