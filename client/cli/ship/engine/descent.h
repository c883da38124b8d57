// Whether a new file begins with text of a known generation: after a trim, as an older copy, or as a damaged archive.
#pragma once

#include "client/cli/ship/engine/survey.h"

namespace sedge::cli::ship {

// Where the evidence is weak, the text counts as new: a line stored twice is better than a lost one.
struct Descent {
    Inheritance inherited{};
    bool is_identified = false;  // it is what is left of its parent, and of no unseen file
    bool explains_end = false;   // the parent has had no lines that nobody has seen
    bool may_repeat = false;     // lines behind the inherited ones may be old too
    bool may_skip = false;       // the inherited lines may be a banner, and so be new
    std::optional<Note> note{};
};

Descent find_descent(const Survey& survey, const Candidate& candidate);

}  // namespace sedge::cli::ship
