// What a cursor says about each generation of its track.
#pragma once

#include <map>

#include "client/cli/ship/engine/state.h"

namespace sedge::cli::ship {

// By the number of the generation: the offset from which its lines are still to be sent.
using Positions = std::map<std::uint32_t, std::uint64_t>;

// Text that generations share counts as stored in all of them once it is stored from one.
Positions positions_at(const Track& track, const OriginCursor& cursor);
// Of a gone generation: the bytes that are neither stored nor in another generation.
std::uint64_t missing_bytes(const Track& track, const Generation& generation, std::uint64_t position);
bool has_heir_of_its_end(const Track& track, const Generation& generation);

// Where the text at an offset of a generation first stood.
struct FirstPlace {
    std::uint32_t generation = 0;
    std::uint64_t shift = 0;
    std::uint64_t bytes = UINT64_MAX;  // so many stood there with it
};
FirstPlace first_place_of(const Track& track, const Generation& generation, std::uint64_t offset);

// The number of the generation that the cursor is in; 0 if there is none.
std::uint32_t generation_at(const Track& track, const OriginCursor& cursor);
// The epoch of a run of the generation that follows the cursor. Adds the run, unless it is the last one.
Epoch begin_run(Track& track, std::uint32_t generation, const OriginCursor& cursor);

}  // namespace sedge::cli::ship
