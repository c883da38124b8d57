// `sedge cluster force-quorum`.
#pragma once

#include "client/cli/context.h"

namespace sedge::cli {

// Forces the quorum, waits for the elections, and reports what is left for the operator to do.
int cluster_force_quorum(const Context& context, bool accepts_loss);

}  // namespace sedge::cli
