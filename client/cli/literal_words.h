// Parses a command line so that every argument arrives as it was typed.
//
// CLI11 has a syntax of its own that cannot be switched off: `++` ends a command, `[a,b]` is a list of two, and
// `--name=` takes the next word as its value.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace sedge::cli {

// `words` lacks the program's name. Throws what App::parse() throws.
void parse_literally(CLI::App& app, std::vector<std::string> words);
// The words that no command has taken.
std::vector<std::string> unparsed_words(const CLI::App& app);

}  // namespace sedge::cli
