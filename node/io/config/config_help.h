// The text of `sedged --help`.
#pragma once

#include <string>

namespace sedge::node {

// Lists every option with its default, in at most 100 columns.
std::string daemon_help();

}  // namespace sedge::node
