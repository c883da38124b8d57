// One look at the files of a path: which generation is in which file now, and how long it is.
#pragma once

#include <map>
#include <memory>

#include "client/cli/ship/engine/findings.h"
#include "client/cli/ship/engine/state.h"
#include "client/cli/ship/files/listing.h"

namespace sedge::cli::ship {

struct Candidate {
    ListedFile listed;
    std::shared_ptr<LogFile> file;  // null if it cannot be read
    std::string cause{};            // why not
    std::uint32_t generation = 0;   // that it holds

    bool is_live() const { return listed.name == ListedFile::Name::live; }
    bool is_rotated() const { return listed.name == ListedFile::Name::rotated; }
    // An archive that a logger is still writing has no end either.
    bool is_damaged() const { return file->damage() > (is_live() ? Damage::cut : Damage::none); }
};

// By the number of the generation; all but the gone ones.
using OpenGenerations = std::map<std::uint32_t, std::shared_ptr<LogFile>>;

// The steps of a look work on this. The caller keeps it only if no file was renamed or truncated meanwhile.
struct Survey {
    Track track;
    OpenGenerations open;
    std::vector<Candidate> candidates;
    std::string_view delimiter;
    bool was_away = false;  // since the last look there was time for more than one rotation

    std::vector<Note> notes{};
    // Set by find_known_files():
    std::set<std::uint32_t> vanished{};  // generations that no listed file holds any more
    bool is_unrotated = false;           // the path has kept its file, so no other one can have new lines
};

// True if the file has the generation's first bytes, and those before its last known end.
bool is_intact(const Generation& generation, LogFile& file);
// True if the facts of a finished file spare reading it.
bool is_unchanged(const Generation& generation, const LogFile& file);
// Takes the file's present end, and syncs up to it. False if the file is not intact.
bool measure(Generation& generation, LogFile& file, std::string_view delimiter);

// Of the files that are claimed so far: the newest one with a number or a date in its name; null if there is none.
const ListedFile* find_anchor(const Survey& survey);

// False if a file was truncated meanwhile.
bool run_survey(Survey& survey);

}  // namespace sedge::cli::ship
