// The input of `sedge produce`: the files that were named, one after the other, or standard input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/input/line_names.h"
#include "client/cli/input/line_reader.h"

namespace sedge::cli {

// Why one of the files cannot be read; empty if all can.
std::string check_input_files(const std::vector<std::string>& files);

// Numbers the lines through all files, from 1. Used like a LineReader.
class InputFiles {
  public:
    // No files, or "-": standard input. An empty `delimiter` makes each file one line. With `is_json`, each record of
    // a JSON array counts as a line.
    InputFiles(std::vector<std::string> files, std::string delimiter, std::size_t max_line_bytes, bool is_json);
    ~InputFiles();
    InputFiles(const InputFiles&) = delete;
    InputFiles& operator=(const InputFiles&) = delete;

    // Goes on to the next file at the end of one. Reports a failed read on stderr, and ends there.
    LineReader::Next next(std::string_view& line);
    // Reads once from fd(); blocks if there is nothing.
    void fill();
    int fd() const { return fd_; }

    // Of the last line that next() has returned.
    std::uint64_t line_number() const { return line_number_; }
    // That line was a whole file without any delimiter.
    bool is_whole_file() const { return reader_ && !reader_->has_seen_delimiter(); }
    // "line 7", "line 7 of a.txt", or "a.jpg" if each file is one line.
    std::string name_of(std::uint64_t line_number) const;

    // True if there is input that next() has not returned. A terminal or an idle pipe has none.
    bool has_more();
    bool has_failed() const { return has_failed_; }

  private:
    LineReader::Next next_json(std::string_view& line);
    void open_next();
    void close_file();
    void fail(const std::string& why);

    LineNames names_;
    const std::string delimiter_;
    const std::size_t max_line_bytes_;
    const bool is_json_;
    std::deque<std::string> listed_;  // the records of an array that next() has yet to return
    std::string listed_line_;
    bool is_at_file_start_ = true;  // only blank lines so far
    bool has_noted_list_ = false;
    std::optional<LineReader> reader_;  // absent at the end
    int fd_ = -1;
    std::uint64_t line_number_ = 0;
    bool has_failed_ = false;
};

}  // namespace sedge::cli
