#include "client/cli/input/line_reader.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace sedge::cli {
namespace {

constexpr std::size_t kReadBytes = 256u << 10;

}  // namespace

LineReader::Next LineReader::next(std::string_view& line) {
    if (!knows_encoding_) return Next::wait;
    while (!delimiter_.empty()) {
        const auto end = std::string_view(buffer_).find(delimiter_, scanned_);
        if (end == std::string_view::npos) break;
        has_seen_delimiter_ = true;
        line = std::string_view(buffer_).substr(at_, end - at_);
        at_ = scanned_ = end + delimiter_.size();
        if (!skipping_) return line.size() > max_line_bytes_ ? Next::too_long : Next::line;
        skipping_ = false;  // that was the tail of a line reported already
    }
    if (ended_) return last_line(line);
    // The last bytes may be the first of a delimiter.
    const std::size_t undecided = delimiter_.empty() ? 0 : delimiter_.size() - 1;
    scanned_ = buffer_.size() - std::min(undecided, buffer_.size() - at_);
    if (scanned_ - at_ <= max_line_bytes_) return Next::wait;
    // Too long already: forget what there is of it, and skip the rest when it comes.
    at_ = scanned_;
    if (skipping_) return Next::wait;
    skipping_ = true;
    ended_ = delimiter_.empty();  // no other line can follow
    return Next::too_long;
}

// After a failed read, what is left is only a part of a line.
LineReader::Next LineReader::last_line(std::string_view& line) {
    line = std::string_view(buffer_).substr(at_);
    at_ = scanned_ = buffer_.size();
    if (std::exchange(has_given_last_line_, true) || skipping_ || error_ != 0 || (line.empty() && !delimiter_.empty())) return Next::end;
    return line.size() > max_line_bytes_ ? Next::too_long : Next::line;
}

bool LineReader::fill() {
    buffer_.erase(0, at_);
    scanned_ -= at_;
    at_ = 0;
    const auto had = buffer_.size();
    buffer_.resize(had + kReadBytes);
    const auto got = read(fd_, buffer_.data() + had, kReadBytes);
    const int read_error = errno;
    buffer_.resize(had + static_cast<std::size_t>(got > 0 ? got : 0));
    if (got < 0 && (read_error == EINTR || read_error == EAGAIN)) return true;
    if (got < 0) error_ = read_error;
    ended_ = got <= 0;
    convert_from(had);
    return !ended_;
}

// The bytes of buffer_ from `from` on have just been read.
void LineReader::convert_from(std::size_t from) {
    std::size_t mark_bytes = 0;
    if (!knows_encoding_) {
        if (!ended_ && may_become_wide_encoding(buffer_) && buffer_.find(delimiter_) == std::string::npos) return;
        knows_encoding_ = true;
        const WideEncoding wide = detect_wide_encoding(buffer_);
        if (wide.name == nullptr) return;
        encoding_ = wide.name;
        decoder_.emplace(wide.name);
        mark_bytes = wide.mark_bytes;
        from = 0;
    }
    if (!decoder_) return;
    const std::string wide_text = buffer_.substr(from + mark_bytes);
    buffer_.resize(from);
    if (decoder_->decode(wide_text, buffer_) && !(ended_ && decoder_->is_inside_character())) return;
    if (error_ == 0) error_ = EILSEQ;
    ended_ = true;
}

}  // namespace sedge::cli
