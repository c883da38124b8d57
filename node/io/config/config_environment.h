// Finds SEDGE_* environment variables that no Sedge program reads.
#pragma once

#include <string>
#include <vector>

namespace sedge::node {

// The names of this process's environment variables.
std::vector<std::string> process_variable_names();

// One message for each unknown variable, with the name that was probably meant. Never includes a value.
std::vector<std::string> unknown_variable_warnings(const std::vector<std::string>& names);

}  // namespace sedge::node
