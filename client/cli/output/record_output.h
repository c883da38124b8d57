// The output of `sedge consume`: a queue of formatted records, which knows which of them the reader has taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>

#include "client/cli/commands/write_pacer.h"
#include "client/cli/output/output_stream.h"
#include "client/cli/place.h"
#include "schema/util/to_size.h"

namespace sedge::cli {

// No method blocks, except wait().
class RecordOutput {
  public:
    // With `tracks_reader` a record counts as read when its last byte has left the pipe; otherwise when it is written.
    RecordOutput(int fd, bool tracks_reader) : stream_(fd), tracks_reader_(tracks_reader) {}

    // The following records belong to this partition.
    void select(const Place& place);
    // Append a record's text here, then call end_record() with the offset after that record.
    std::string& text() { return text_; }
    void end_record(Offset next);

    // Writes what can be written now, and checks how far the reader is.
    void write();
    // Sleeps until write() may get further, at most for `timeout_ms`.
    void wait(int timeout_ms);
    // Before the program ends early: tries to complete a record that is partly written.
    void complete_record();

    std::size_t unwritten_bytes() const { return to_size(text_start_ + text_.size() - written_); }
    bool is_all_read() const { return marks_.empty(); }
    // The next offset of each partition in which the reader has advanced since the last call.
    Offsets take_read();

    // Drops the newest records as long as they belong to `places` and have not begun to be written. Returns their
    // count.
    std::size_t discard_unwritten(const std::set<Place>& places);
    bool has_unread(const std::set<Place>& places) const;
    // Records of `places` that are queued or in the pipe will not be reported by take_read().
    void forget(const std::set<Place>& places);

    // Also notices a reader that has gone while nothing was being written.
    bool has_lost_reader();
    bool is_closed() const { return stream_.is_closed(); }
    int error() const { return stream_.error(); }

  private:
    struct Mark {
        std::uint64_t end = 0;         // of the record's text; positions count the bytes since the start of the output
        const Place* place = nullptr;  // null: forgotten, or not tracked
        Offset next;
    };

    std::uint64_t record_boundary_from(std::uint64_t position) const;
    void write_up_to(std::uint64_t position);
    void note_reader_progress();

    OutputStream stream_;
    const bool tracks_reader_;
    WritePacer pacer_;
    std::string text_;
    std::uint64_t text_start_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t first_mark_start_ = 0;
    bool is_stream_full_ = false;
    std::deque<Mark> marks_;  // of the records that are not read yet
    std::set<Place> places_;  // the marks point here
    const Place* selected_ = nullptr;
    Offsets read_;
};

}  // namespace sedge::cli
