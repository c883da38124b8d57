// `sedge export` and `sedge apply`.
#pragma once

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli::definitions {

// `context` outlives `app`.
void add_definition_commands(CLI::App& app, Context& context);

}  // namespace sedge::cli::definitions
