// A few hundred bytes by which the text of a file is recognised in another, whole or in part.
#pragma once

#include <vector>

#include "client/cli/ship/files/line_scanner.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kFineSketchLines = 256, kCoarseSketchLines = 24;

// The lines are densest at the two ends, where a copy most likely differs from its original.
struct Sketch {
    std::vector<LinePrint> lines{};  // by offset
    LinePrint last{};                // at the end of the text; it may be unfinished
    bool operator==(const Sketch&) const = default;
};

// Adds the lines by which `file` has grown.
void extend(Sketch& sketch, LogFile& file, std::string_view delimiter, std::size_t most_lines);
void thin(Sketch& sketch, std::size_t most_lines);
// Forgets the text from `end` on.
void shorten(Sketch& sketch, std::uint64_t end);

}  // namespace sedge::cli::ship
