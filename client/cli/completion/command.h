// `sedge completion`, and the hidden command that its scripts call.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

inline constexpr std::string_view kCompleteCommand = "__complete";

void add_completion_command(CLI::App& app, Context& context);

// `sedge __complete WORD...`: prints "words", "files" or "directories", then a line "CANDIDATE\tDESCRIPTION" for each
// word that may replace the last one, and ends the process. `root` has all its commands, and has parsed nothing.
[[noreturn]] void print_completions(const CLI::App& root, const std::vector<std::string>& words);

}  // namespace sedge::cli
