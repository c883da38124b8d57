// `sedge topic compact`: compacts a topic's partitions now, and waits for it.
#pragma once

#include "client/cli/commands.h"

namespace sedge::cli {

// `topic` is the command `sedge topic`. `context` outlives it.
void add_compact_command(CLI::App& topic, Context& context);

}  // namespace sedge::cli
