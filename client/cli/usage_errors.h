// What `sedge` says about a misspelt command, option or environment variable.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
class Error;
}  // namespace CLI

namespace sedge::cli {

// The text for stderr when parsing has failed.
std::string usage_failure(const CLI::App* app, const CLI::Error& error);

// One warning for each SEDGE_* variable that neither sedge nor sedged reads. `environment` is as `environ`.
std::vector<std::string> variable_warnings(const char* const* environment);

}  // namespace sedge::cli
