// Waits for moves that a command has started, and shows their progress on standard error.
#pragma once

#include <functional>
#include <string>

#include "client/cli/context.h"
#include "client/cli/scaling/commands.h"
#include "client/cli/scaling/move_output.h"
#include "client/cli/scaling/move_tally.h"

namespace sedge::cli {

struct MoveGoal {
    struct State {
        bool is_reached = false;
        std::string missed{};  // why it will not be reached, such as a cancel; empty while it may be
    };

    std::string label;  // "moving", "draining edge-3"
    MoveFilter includes;
    // The end of the moves is not enough: they may have been cancelled, or the node may not know of them yet.
    std::function<Result<State>(Admin&)> check;
    std::string cancel_command{};
};

// Returns an ExitCode, and has printed the cause of any but kDone. It goes on with another node if its own is lost, and
// gives up when none has responded for --timeout. SIGINT and SIGTERM end the process with kLeftUndone.
int wait_for_goal(const Context& context, Admin& admin, const MoveGoal& goal);

// The rest of a command whose request has returned `started`: prints the moves, waits unless `options` say otherwise,
// and prints `done_line`.
int follow_moves(const Context& context, Admin& admin, const MovesResponse& started, const MoveOptions& options,
                 const MoveGoal& goal, const std::string& done_line, const std::optional<std::string>& node = {});

}  // namespace sedge::cli
