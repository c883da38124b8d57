// Moves the lines of one path to the topic, a batch at a time.
//
// The mesh appends a batch only if its cursor is the one that the batch was read from. Whenever that is in doubt, the
// shipper reads the cursor again; it never repeats a batch from memory.
#pragma once

#include "client/cli/ship/destination.h"
#include "client/cli/ship/state_file.h"

namespace sedge::cli::ship {

// Everything that the constructor gets outlives it.
class Shipper {
  public:
    enum class Progress : std::uint8_t { caught_up, delayed, moved };

    Shipper(const Context& context, const ShipArguments& arguments, StateFile& state, Track& track,
            Destination& destination);

    // Needs no node. A failure shows in step().
    void look();
    Result<Progress> step();

    // Prints what this process has stored.
    void summarize() const;
    bool has_lost_lines() const { return has_lost_lines_; }

  private:
    Status read_cursor();
    Status send(const Lines& lines);
    void note_line_ends();
    void report(const Loss& loss);

    const Context& context_;
    StateFile& state_;
    Track& track_;
    Destination& destination_;
    FollowedPath files_;
    Status look_failure_;
    OriginCursor cursor_;
    // By generation: how far the files were known at the start or have been sent since; and that at the start, or when
    // the topic lost lines. Lines beyond that may differ from those which the topic had there, since the files may be
    // older copies too.
    std::map<std::uint32_t, Offset> known_, repeated_;
    std::uint64_t saved_ms_ = 0;
    std::uint64_t trust_cursor_until_ms_ = 0;
    std::uint64_t records_ = 0;
    bool must_save_ = true;
    bool has_lost_lines_ = false;
    bool has_noted_line_ends_ = false;
    bool has_noted_pieces_ = false;
};

}  // namespace sedge::cli::ship
