// `sedge consume --exec`: a group worker whose job is a shell command.
#pragma once

#include "client/cli/commands/consume_plan.h"

namespace sedge::cli {

int consume_as_worker(const Context& context, const ConsumeArguments& arguments, const ConsumePlan& plan);

}  // namespace sedge::cli
