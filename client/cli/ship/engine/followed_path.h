// Holds the files of one path against a cursor: which lines come next, and which can no longer come.
#pragma once

#include "client/cli/ship/engine/line_reader.h"
#include "client/cli/ship/engine/path_watch.h"
#include "client/cli/ship/engine/positions.h"

namespace sedge::cli::ship {

// A replaced file that no writer has open counts as finished when it has not grown for so long.
inline constexpr std::uint64_t kQuietMs = 5'000;

// Everything that the constructor gets outlives it.
class FollowedPath {
  public:
    struct Next {
        Lines lines{};
        bool is_delayed = false;  // there are no values yet, but there will be without a further write
        bool is_all = false;      // not even a part of a line is left
    };

    FollowedPath(Track& track, const ShipOptions& options, Folders& folders, Reporter& reporter);

    bool is_look_due(std::uint64_t now_ms);
    Status look(std::uint64_t now_ms);
    // Call it with a cursor that was read from the mesh: its checksum may show that a file was taken for another.
    Status confirm(const OriginCursor& cursor, std::uint64_t now_ms);
    // The next lines as of the last look, all of one generation. Requires a successful look.
    Result<Next> read(const OriginCursor& cursor, const ReadLimits& limits);
    // Closes deleted files that are stored, and returns what has left the disk unstored since the last call.
    Loss settle(const OriginCursor& cursor);

  private:
    struct Activity {
        std::uint64_t end = 0;
        std::uint64_t grown_ms = 0;
        std::uint64_t current_ms = 0;  // when the log last went on in it
    };

    void disown_file(Generation& generation, Mark stored);
    void confirm_heirs(Generation& generation, Mark stored);
    Result<Next> read_from(Generation& generation, std::uint64_t position, const ReadLimits& limits);
    bool is_finished(const Generation& generation) const;
    bool may_get_late_lines(const Generation& generation) const;
    void forget_gone(std::size_t kept, const Positions& positions);

    Track& track_;
    const ShipOptions& options_;
    Reporter& reporter_;
    PathWatch watch_;
    std::uint32_t last_unconfirmed_;  // of the generations that an earlier process may have shipped from
    std::map<std::uint32_t, Activity> activity_;
    std::uint64_t looked_ms_ = 0;
};

}  // namespace sedge::cli::ship
