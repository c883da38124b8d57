// Which part of an earlier text a file begins with.
#pragma once

#include "client/cli/ship/files/sketch.h"

namespace sedge::cli::ship {

// The bytes [from, to) of the file stood `shift` bytes further on in the earlier text.
struct Overlap {
    std::uint64_t shift = 0;
    std::uint64_t from = 0;  // behind zeros, or a heading that was kept when the lines below it were trimmed
    std::uint64_t to = 0;
    std::size_t lines = 0;  // that were compared, and differ from each other
    bool diverges = false;  // the file is known to go on differently
    bool is_exact = false;  // no further line of the file can be the earlier text's next one

    // Too much for a heading or a banner, with which every file of a log may begin.
    bool is_telling() const { return lines >= 6 && to - from >= 1024; }
};

struct EarlierText {
    const Sketch& sketch;
    std::uint64_t size = 0;
    LogFile* file = nullptr;  // if it can still be read, which makes the result exact
};

// How far the two agree at a known shift.
Overlap align(LogFile& file, const EarlierText& earlier, std::string_view delimiter, std::uint64_t shift,
              std::uint64_t from);
// The start that the two have in common.
Overlap common_start(LogFile& file, const EarlierText& earlier, std::string_view delimiter);

struct Search {
    Overlap overlap;              // without lines if there is none
    std::size_t known_lines = 0;  // that occur once in each, in whatever place
};
// For a file that may be the earlier text without its first lines. Reads as much of the file as that text had.
Search find_trimmed(LogFile& file, const EarlierText& earlier, std::string_view delimiter);

}  // namespace sedge::cli::ship
