// What may stand at the cursor of a partly typed command line. The answer comes from the command tree alone, so a new
// command or option needs no code here. The tree says what a value is by these conventions:
//
//   fixed values    a CLI::IsMember validator, or a type name such as "zstd|lz4"
//   paths           the type name FILE, PATH or DIR, or an argument called `file` or `dir`
//   names           the type name TOPIC, GROUP, NODE, USER or TRANSACTION; an option or argument called so; or the
//                   argument `name` of a command such as `topic delete`
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace sedge::cli {

struct Candidate {
    std::string word;
    std::string description;
};

struct Completion {
    // Where further candidates come from. The shell lists paths, and the mesh lists names.
    enum class Source : std::uint8_t { none, files, directories, topics, groups, nodes, users, transactions, links };

    Source source = Source::none;
    std::vector<Candidate> candidates;  // not yet filtered by `typed`
    std::string kept;                   // the start of the word that is complete already: "--topic=" or "a,b,"
    std::string typed;                  // the rest of the word
    std::map<std::string, std::string> global_values;  // of the global options on the line, by long name
};

// `words` follow the program's name and are unquoted. The last one ends at the cursor, and may be empty.
Completion complete_words(const CLI::App& root, const std::vector<std::string>& words);

}  // namespace sedge::cli
