// Decides how far a group member writes ahead of the reader of its pipe. A pure state machine.
//
// Records in a pipe cannot be taken back. When their partition moves to another member, they are handled twice, and a
// full pipe may hold hours of work for a slow script. So the writer works in rounds: it writes one window and waits
// until the pipe is empty. The window begins at one record and doubles while the reader keeps up.
//
// A reader takes a piece into its buffer, and may crash before it has handled all of it. Only its next read shows that
// it has finished that piece.
#pragma once

#include <cstdint>

namespace sedge::cli {

// Positions count the bytes since the start of the output.
class WritePacer {
  public:
    // Records that begin before this position may be written.
    std::uint64_t limit() const { return is_shared_ ? UINT64_MAX : round_start_ + window_bytes_; }
    // The reader has taken everything before this position.
    std::uint64_t read() const { return read_; }
    // The reader has come back for more after it had taken everything before this position.
    std::uint64_t finished() const { return finished_; }
    bool is_shared() const { return is_shared_; }
    // How long to sleep before the next observe(): the kernel has no event for a pipe that has become empty.
    int pause_ms(std::uint64_t now_ms) const;

    // `unread` is the number of bytes in the pipe, including those of other writers.
    void observe(std::uint64_t now_ms, std::uint64_t written, std::uint64_t unread);
    // No further piece will come that could show it.
    void finish_last_piece() { finished_ = read_; }

  private:
    std::uint64_t read_ = 0;
    std::uint64_t finished_ = 0;
    std::uint64_t window_bytes_ = 1;
    std::uint64_t round_start_ = 0;
    std::uint64_t round_start_ms_ = 0;
    bool is_read_in_parts_ = false;  // in this round
    bool is_shared_ = false;         // another process writes to the pipe too, so it may never be empty
};

}  // namespace sedge::cli
