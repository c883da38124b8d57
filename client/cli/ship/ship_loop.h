// Gives each path of `sedge ship` its turns, until a signal or the end of all files.
#pragma once

#include "client/cli/ship/command.h"
#include "client/cli/ship/engine/state_store.h"

namespace sedge::cli::ship {

// `tracks` belong to `store`. Returns the exit code.
int run_ship_loop(const Context& context, const ShipArguments& arguments, StateStore& store,
                  const std::vector<Track*>& tracks, std::uint64_t interval_ms);

}  // namespace sedge::cli::ship
