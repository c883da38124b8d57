#include "client/cli/ship/files/sketch.h"

#include <algorithm>
#include <cassert>

namespace sedge::cli::ship {
namespace {

constexpr std::size_t kFirstLinesKept = 6, kLastLinesKept = 2;

}  // namespace

void extend(Sketch& sketch, LogFile& file, std::string_view delimiter, std::size_t most_lines) {
    const std::uint64_t size = file.size();
    if (size < sketch.last.end) shorten(sketch, size);
    if (size == sketch.last.end) return;
    LineScanner scanner(file, delimiter);
    std::uint64_t at = sketch.last.end - std::min<std::uint64_t>(sketch.last.end, delimiter.size() - 1);
    while (const auto line = scanner.next(at)) {
        sketch.lines.push_back(*line);
        at = line->end + std::min(line->end, size - line->end) / most_lines;
    }
    sketch.last = scanner.before(size);
    thin(sketch, most_lines);
}

// A line goes if the gap that it leaves is small beside its distance from the nearer end.
void thin(Sketch& sketch, std::size_t most_lines) {
    assert(most_lines > kFirstLinesKept + kLastLinesKept);
    auto& lines = sketch.lines;
    for (double share = 1.0 / kFineSketchLines; lines.size() > most_lines; share *= 1.25) {
        std::size_t kept = kFirstLinesKept;
        for (std::size_t i = kept; i < lines.size(); ++i) {
            if (i + kLastLinesKept < lines.size()) {
                const std::uint64_t from = lines[kept - 1].end, to = lines[i + 1].end;
                const std::uint64_t distance = std::min(from, sketch.last.end - to) + 1;
                if (static_cast<double>(to - from) <= share * static_cast<double>(distance)) continue;
            }
            lines[kept++] = lines[i];
        }
        lines.resize(kept);
    }
}

void shorten(Sketch& sketch, std::uint64_t end) {
    if (sketch.last.end <= end) return;
    std::erase_if(sketch.lines, [end](const LinePrint& each) { return each.end > end; });
    sketch.last = sketch.lines.empty() ? LinePrint{} : sketch.lines.back();
}

}  // namespace sedge::cli::ship
