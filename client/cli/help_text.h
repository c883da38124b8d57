// The layout of `--help`: at most 100 columns, with defaults, and with the global options repeated on every command.
#pragma once

#include <cstddef>

namespace CLI {
class App;
}

namespace sedge::cli {

inline constexpr std::size_t kHelpColumns = 100;

// Call before any subcommand is added: they inherit it. A footer's lines are wrapped unless they are indented.
void use_help_layout(CLI::App& app);

}  // namespace sedge::cli
