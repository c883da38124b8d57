// Tables and figures for people to read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace sedge::cli {

// How text is shown: a pipe gets neither alignment nor colour.
enum class Display : std::uint8_t { pipe, terminal_without_colour, terminal };

enum class Tone : std::uint8_t { plain, title, good, warning, bad };
std::string in_tone(std::string text, Tone tone, Display display);

// Rows under titles: aligned on a terminal, else separated by tabs. Control characters in a cell are escaped.
class Table {
  public:
    explicit Table(std::vector<std::string> titles) { row(std::move(titles), Tone::title); }
    void row(std::vector<std::string> cells, Tone tone = Tone::plain);
    std::string text(Display display) const;

  private:
    struct Row {
        std::vector<std::string> cells;
        Tone tone;
    };
    std::vector<Row> rows_;  // the titles first
};

// "999 B", "12.3 MB": powers of 1000.
std::string human_bytes(std::uint64_t bytes);

}  // namespace sedge::cli
