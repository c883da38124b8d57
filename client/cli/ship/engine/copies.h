// Tells a copy of a file from another file that begins with the same lines.
#pragma once

#include "client/cli/ship/engine/survey.h"
#include "client/cli/ship/files/overlap.h"

namespace sedge::cli::ship {

// The readable file of which `candidate` is a whole or partial copy; null if it is none.
const LogFile* find_original(Survey& survey, const Candidate& candidate);
// The generation of which an earlier look found it to be a copy; 0 if there is none.
std::uint32_t known_original(const Track& track, LogFile& file);

}  // namespace sedge::cli::ship
