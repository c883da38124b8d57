// One look at the files of a path: which generation is in which file now, and how long it is.
#pragma once

#include <map>
#include <memory>

#include "client/cli/ship/listing.h"
#include "client/cli/ship/log_file.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kMaxGoneGenerations = 64;  // remembered, in case their directory comes back

struct Candidate {
    ListedFile listed;
    std::shared_ptr<LogFile> file;
};

// By the number of the generation; all but the gone ones.
using OpenGenerations = std::map<std::uint32_t, std::shared_ptr<LogFile>>;

// True if the file has the generation's first bytes, and those before its last known end.
bool is_intact(const Generation& generation, LogFile& file);

// Updates `track` and `open`. False if a file was truncated meanwhile: both are then to be discarded.
// `was_away`: since the last look there was time for more than one rotation.
bool survey(std::vector<Candidate> candidates, Track& track, OpenGenerations& open, bool was_away);

}  // namespace sedge::cli::ship
