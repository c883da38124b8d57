// Fingerprints of the lines of a file.
#pragma once

#include "client/cli/ship/files/log_file.h"

namespace sedge::cli::ship {

// A line with its delimiter; of a long one, the last kMaxBytes.
struct LinePrint {
    static constexpr std::size_t kMaxBytes = 4U << 10;

    std::uint64_t end = 0;
    std::uint32_t bytes = 0;
    std::uint32_t checksum = 0;

    std::uint64_t start() const { return end - bytes; }
    // Equal for equal lines.
    std::uint64_t identity() const { return std::uint64_t{bytes} << 32 | checksum; }
    bool operator==(const LinePrint&) const = default;
};

// Reads little if the offsets rise. `file` and `delimiter` outlive it.
class LineScanner {
  public:
    LineScanner(LogFile& file, std::string_view delimiter) : file_(file), delimiter_(delimiter), size_(file.size()) {}
    ~LineScanner() { file_.rest(); }
    LineScanner(const LineScanner&) = delete;
    LineScanner& operator=(const LineScanner&) = delete;

    // The first line whose delimiter begins at or after `offset`.
    std::optional<LinePrint> next(std::uint64_t offset);
    // The line, or the part of one, that ends at `end`.
    LinePrint before(std::uint64_t end);
    // Valid until the next call.
    std::string_view text(std::uint64_t offset, std::size_t bytes);

  private:
    LogFile& file_;
    const std::string_view delimiter_;
    const std::uint64_t size_;
    std::string window_;
    std::uint64_t window_at_ = 0;
};

}  // namespace sedge::cli::ship
