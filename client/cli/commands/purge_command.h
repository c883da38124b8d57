// `sedge topic purge`: deletes the oldest records of a topic's partitions.
#pragma once

#include "client/cli/commands.h"

namespace sedge::cli {

// `topic` is the command `sedge topic`. `context` outlives it.
void add_purge_command(CLI::App& topic, Context& context);

}  // namespace sedge::cli
