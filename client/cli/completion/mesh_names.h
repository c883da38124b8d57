// The names of topics, groups, nodes and users, for a user who has pressed Tab and is waiting.
#pragma once

#include <string>
#include <vector>

#include "client/cli/completion/candidates.h"

namespace sedge::cli {

// Asks the mesh that the line's global options or the environment name, for at most a second or the line's --timeout.
// Any failure gives no names and no message. A thread may still be waiting afterwards: end the process with _Exit().
std::vector<std::string> names_in_mesh(const CLI::App& root, const Completion& completion);

}  // namespace sedge::cli
