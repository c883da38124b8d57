// An open log file, plain or gzip, read by the offsets of its text.
#pragma once

#include "client/cli/ship/files/file_system.h"
#include "client/cli/ship/files/gzip_text.h"

namespace sedge::cli::ship {

// After an I/O error the results mean nothing. The owner checks failure() before it acts on any.
class LogFile {
  public:
    LogFile(std::unique_ptr<OpenFile> file, std::string path, bool are_zeros_text);
    LogFile(const LogFile&) = delete;
    LogFile& operator=(const LogFile&) = delete;

    const Status& failure() const { return failure_; }
    // Where it was last listed.
    const std::string& path() const { return path_; }
    void set_path(const std::string& path) { path_ = path; }

    // Reads the facts again. The size and the damage are as of this call.
    void refresh();
    // False only if a look would find nothing new.
    bool may_have_changed();
    const FileFacts& facts() const { return facts_; }
    bool is_packed() const { return is_packed_; }
    // Of the text. Zeros at its end are reserved space, and do not count. Unpacks a gzip file once.
    std::uint64_t size();
    Damage damage() { return is_packed_ ? packed_text().damage() : Damage::none; }

    // Returns less at the end of the file.
    std::string read(std::uint64_t offset, std::size_t bytes);
    // The first offset from `offset` on that holds no zero, or else `end`.
    std::uint64_t skip_zeros(std::uint64_t offset, std::uint64_t end);
    bool are_zeros_text() const { return are_zeros_text_; }
    // Absent if the file is shorter.
    std::optional<Mark> mark_at(std::uint64_t offset);
    bool holds(Mark mark) { return mark_at(mark.offset()) == mark; }
    std::string head();
    // Compares as many bytes as both have.
    bool begins_like(std::string_view head);
    // True if `other` has this file's first and last bytes in the same places.
    bool is_start_of(LogFile& other);

    void sync();
    bool has_name() { return file_->has_name(); }
    std::optional<bool> has_writer() { return file_->has_writer(); }
    // Frees the memory for unpacking.
    void rest();

  private:
    std::string read_disk(std::uint64_t offset, std::size_t bytes);
    GzipText& packed_text();
    std::uint64_t find_text_end();
    std::uint64_t follow_text(std::uint64_t offset);

    const std::unique_ptr<OpenFile> file_;
    std::string path_;
    const bool are_zeros_text_;
    Status failure_;
    FileFacts facts_;
    bool is_packed_ = false;
    std::optional<GzipText> packed_text_;
    // Of a plain file:
    std::uint64_t text_end_ = 0;
    bool is_measured_ = false;
    FileFacts measured_;  // when `text_end_` was found
};

}  // namespace sedge::cli::ship
