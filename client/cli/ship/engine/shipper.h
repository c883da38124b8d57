// Moves the lines of one path to the topic, a batch at a time. Pure: the disk, the topic and the time come from
// outside.
//
// The mesh appends a batch only if its cursor is the one that the batch was read from. Whenever that is in doubt, the
// shipper reads the cursor again; it never repeats a batch from memory.
#pragma once

#include "client/cli/ship/engine/followed_path.h"
#include "client/cli/ship/engine/state_store.h"

namespace sedge::cli::ship {

// Each call makes one attempt. Shipper::look() may run while a call waits.
class Receiver {
  public:
    virtual ~Receiver() = default;

    // Also sets the track's topic id, and chooses its partition if it has none.
    virtual Result<OriginCursor> read_cursor(Track& track) = 0;
    // Requires a successful read_cursor().
    virtual ReadLimits limits_for(const Track& track) const = 0;
    // Without values, it only moves the cursor. out_of_order_sequence: the cursor is not `from`, and this call has
    // stored nothing. `repeated_to`: see ShippedLines.
    virtual Status append(const Track& track, const Lines& lines, const OriginCursor& from, const OriginCursor& to,
                          Offset repeated_to) = 0;
};

class Shipper {
  public:
    enum class Progress : std::uint8_t { caught_up, delayed, moved };
    // All of it outlives the shipper.
    struct Surroundings {
        const ShipOptions& options;
        Folders& folders;
        StateStore& store;
        Receiver& receiver;
        Reporter& reporter;
    };

    Shipper(const Surroundings& around, Track& track);

    // Needs no node. A failure shows in step().
    void look(std::uint64_t now_ms);
    Result<Progress> step(std::uint64_t now_ms);
    // The topic may have lost records.
    void distrust_cursor() { is_cursor_trusted_ = false; }

    const std::string& path() const { return track_.path; }
    // True if step() has failed because of the path's files, and not because of the topic.
    bool has_bad_files() const { return !file_failure_.ok(); }
    std::uint64_t records() const { return records_; }
    // Absent if the cursor is not known.
    std::optional<std::uint64_t> waiting_bytes() const;

  private:
    Status read_cursor();
    Result<Progress> send_next(std::uint64_t now_ms);
    bool add_run_for(const Lines& lines);
    Status send(const Lines& lines, std::uint64_t now_ms);
    Status move_cursor(const Lines& lines, Offset repeated_to);
    Status tell_health();
    void note_line_ends();

    const Surroundings around_;
    Track& track_;
    FollowedPath files_;
    Status file_failure_;
    std::uint64_t stuck_since_ms_ = 0, stuck_told_ms_ = 0;
    OriginCursor cursor_;
    bool is_cursor_trusted_ = false;
    bool is_confirmed_ = false;  // the files were held against the cursor
    bool is_idle_ = false;       // nothing is to do until a file changes
    // By generation: how far the files were known at the start or have been sent since; and that at the start, or when
    // the topic lost lines. Lines beyond that may differ from those which the topic had there, since the files may be
    // older copies too.
    std::map<std::uint32_t, Offset> known_, repeated_;
    std::uint64_t records_ = 0;
};

}  // namespace sedge::cli::ship
