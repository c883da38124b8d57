// The text of `describe` commands that show one thing as labelled lines.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "client/cli/output/table.h"

namespace sedge::cli {

// The two largest units: "3d4h", "12m5s", "0s".
std::string rough_duration(std::uint64_t duration_ms);
// "-" for 0.
std::string time_cell(std::uint64_t unix_ms);
// A label has at most 16 characters. The line "state" gets the tone.
std::string labelled_lines(const std::vector<std::pair<std::string, std::string>>& lines, Tone state, Display display);

}  // namespace sedge::cli
