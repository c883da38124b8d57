// The paths and patterns on the command line of `sedge ship`. A check returns the mistake, or an empty text.
#pragma once

#include <set>

#include "client/cli/ship/engine/state.h"

namespace sedge::cli::ship {

std::string full_path(const std::string& path);
bool is_pattern(const std::string& path);
// No file may belong to two of them, and the state file to none.
std::string check_paths(const std::set<std::string>& paths, const std::string& state);
// Under the names that the state has for them.
std::set<std::string> as_known(const State& state, const std::set<std::string>& paths);
std::string check_new_pattern(const State& state, const std::string& pattern, const std::string& from);
// Adds the track if the state lacks it.
Track& track_of(State& state, const std::string& path, const std::string& from);

}  // namespace sedge::cli::ship
