#include "client/cli/output/record_output.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/cli/clocks.h"
#include "schema/support/to_size.h"

namespace sedge::cli {

void RecordOutput::select(const Place& place) {
    if (tracks_reader_) selected_ = &*places_.insert(place).first;
}

void RecordOutput::end_record(Offset next) { marks_.push_back({text_start_ + text_.size(), selected_, next}); }

// The first boundary between records at or after `position`, or the end of the text.
std::uint64_t RecordOutput::record_boundary_from(std::uint64_t position) const {
    if (position <= first_mark_start_) return first_mark_start_;
    const auto mark = std::ranges::lower_bound(marks_, position, {}, &Mark::end);
    return mark == marks_.end() ? text_start_ + text_.size() : mark->end;
}

// The last record of the queue is a piece of its own. The reader has to come back for it, so it is the only one in
// doubt when the topic is quiet or the command ends. A pipe with another writer may never be empty, so it cannot wait.
std::uint64_t RecordOutput::write_limit() const {
    const std::uint64_t limit = record_boundary_from(tracks_reader_ ? std::max(pacer_.limit(), written_) : UINT64_MAX);
    const bool can_wait = stream_.is_socket() || (stream_.is_pipe() && !pacer_.is_shared());
    if (!tracks_reader_ || !can_wait || marks_.empty()) return limit;
    const auto last = std::ranges::lower_bound(marks_, marks_.back().end, {}, &Mark::end);  // gaps have no text
    const std::uint64_t last_start = last == marks_.begin() ? first_mark_start_ : std::prev(last)->end;
    return written_ <= last_start && pacer_.read() < last_start ? std::min(limit, last_start) : limit;
}

void RecordOutput::write() {
    note_reader_progress();
    write_up_to(write_limit());
}

void RecordOutput::write_up_to(std::uint64_t position) {
    written_ += stream_.write_some(
        std::string_view(text_).substr(to_size(written_ - text_start_), to_size(position - written_)));
    is_stream_full_ = written_ < position;
    if (unwritten_bytes() <= text_.size() / 2) {  // a slow reader may never take all
        text_.erase(0, to_size(written_ - text_start_));
        text_start_ = written_;
    }
    note_reader_progress();
}

void RecordOutput::note_reader_progress() {
    if (tracks_reader_) pacer_.observe(monotonic_ms(), written_, stream_.unread_bytes());
    if (!stream_.is_pipe() && !stream_.is_socket()) pacer_.finish_last_piece();
    const std::uint64_t finished = tracks_reader_ ? pacer_.finished() : written_;
    while (!marks_.empty() && marks_.front().end <= finished) {
        const Mark mark = marks_.front();
        marks_.pop_front();
        first_mark_start_ = mark.end;
        const bool is_superseded =
            !marks_.empty() && marks_.front().end <= finished && marks_.front().place == mark.place;
        if (mark.place != nullptr && !is_superseded) finished_[*mark.place] = mark.next;
    }
}

void RecordOutput::finish_last_piece() {
    if (!is_all_read() || has_lost_reader()) return;
    pacer_.finish_last_piece();
    note_reader_progress();
}

void RecordOutput::wait(int timeout_ms) {
    if (is_stream_full_) return stream_.wait(timeout_ms, true);
    if (write_limit() <= written_) stream_.wait(std::min(timeout_ms, pacer_.pause_ms(monotonic_ms())), false);
}

void RecordOutput::complete_record() {
    constexpr std::size_t kLastMessagesBytes = 8u << 10;  // standard error may be the same pipe
    const std::uint64_t end = record_boundary_from(written_);
    if (is_stream_full_) stream_.enlarge(to_size(end - written_) + kLastMessagesBytes);
    write_up_to(end);
}

Offsets RecordOutput::take_finished() { return std::exchange(finished_, {}); }

std::size_t RecordOutput::discard_unwritten(const std::set<Place>& places) {
    std::size_t count = 0;
    for (; !marks_.empty() && marks_.back().place != nullptr && places.contains(*marks_.back().place); ++count) {
        const std::uint64_t start = marks_.size() > 1 ? marks_[marks_.size() - 2].end : first_mark_start_;
        if (start < written_ || marks_.back().end <= written_) break;
        marks_.pop_back();
        text_.resize(to_size(start - text_start_));
    }
    if (unwritten_bytes() == 0) is_stream_full_ = false;
    return count;
}

bool RecordOutput::has_unread(const std::set<Place>& places) const {
    return std::ranges::any_of(marks_, [&](const Mark& mark) {
        return mark.end > pacer_.read() && mark.place != nullptr && places.contains(*mark.place);
    });
}

void RecordOutput::forget(const std::set<Place>& places) {
    for (Mark& mark : marks_)
        if (mark.place != nullptr && places.contains(*mark.place)) mark.place = nullptr;
    for (const Place& place : places) finished_.erase(place);
}

bool RecordOutput::has_lost_reader() {
    stream_.wait(0, false);
    return stream_.is_closed();
}

}  // namespace sedge::cli
