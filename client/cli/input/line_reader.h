// Lines from a file descriptor, in large reads, with bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "client/cli/input/text_encoding.h"

namespace sedge::cli {

class LineReader {
  public:
    // Lines longer than `max_line_bytes` are skipped whole and reported as too_long.
    // An empty `delimiter` makes all of the input one line, byte for byte. Otherwise text in UTF-16 or UTF-32 is converted to UTF-8.
    LineReader(int fd, std::size_t max_line_bytes, std::string delimiter = "\n")
        : fd_(fd), max_line_bytes_(max_line_bytes), delimiter_(std::move(delimiter)), knows_encoding_(delimiter_.empty()) {}

    enum class Next : std::uint8_t { line, too_long, wait, end };
    // The next line, without its delimiter; valid until the next call. wait: there is none without reading more.
    Next next(std::string_view& line);
    // Reads once; blocks if there is nothing. False at the end or on an error: then a last line without newline may be left.
    bool fill();
    // Is something left of what was read?
    bool has_more() const { return at_ < buffer_.size(); }
    // errno of the read that failed; 0 at a plain end. EILSEQ: the input is not valid in its encoding().
    int error() const { return error_; }
    // The name of the encoding that the input is converted from; null if it is not converted.
    const char* encoding() const { return encoding_; }
    bool has_seen_delimiter() const { return has_seen_delimiter_; }

  private:
    Next last_line(std::string_view& line);
    void convert_from(std::size_t from);

    int fd_;
    std::size_t max_line_bytes_;
    std::string delimiter_;
    bool knows_encoding_;
    const char* encoding_ = nullptr;
    std::optional<WideTextDecoder> decoder_;
    bool has_seen_delimiter_ = false;
    bool has_given_last_line_ = false;
    std::string buffer_;
    std::size_t at_ = 0;       // the next line begins here
    std::size_t scanned_ = 0;  // no delimiter begins before this place
    bool skipping_ = false;    // the rest of a line that was too long
    bool ended_ = false;
    int error_ = 0;
};

}  // namespace sedge::cli
