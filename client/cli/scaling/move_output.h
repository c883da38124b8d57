// Moves as tables and as JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "client/cli/output/table.h"
#include "schema/response.h"

namespace sedge::cli {

// "1 move", "3 moves".
std::string moves_text(std::uint64_t count);
// "readings/3".
std::string partition_text(const MoveInfo& move);

// Where the partitions go, and how much that copies. Empty without moves.
std::string plan_table(const MovesResponse& moves, Display display);
// The same with the state and the progress of each.
std::string progress_table(const MovesResponse& moves, Display display);

// What a command's JSON says beside the moves.
struct MoveOutcome {
    std::optional<std::string> node{};
    bool dry_run = false;
    std::optional<bool> done{};  // false: the command did not wait
};
std::string json_of(const MovesResponse& moves, const MoveOutcome& outcome);

}  // namespace sedge::cli
