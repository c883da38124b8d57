// `sedge debug bundle`: collects what somebody needs who is to find a fault in a mesh from afar.
#pragma once

#include <string>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli::debug {

// `context` outlives `app`.
void add_debug_commands(CLI::App& app, Context& context);

// Returns an ExitCode: kLeftUndone if the bundle lacks a part, kUnreachable if no node answered. It is written anyway.
int write_bundle(const Context& context, const std::string& path);

}  // namespace sedge::cli::debug
