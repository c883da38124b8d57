// `sedge loss list|ack`
#pragma once

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_loss_commands(CLI::App& app, Context& context);

}  // namespace sedge::cli
