// `sedge partition`, `sedge node` and `sedge cluster rebalance` as functions. Each returns an ExitCode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// Call it after add_cluster_commands(). `context` outlives `app`.
void add_scaling_commands(CLI::App& app, Context& context);

struct MoveOptions {
    std::uint64_t rate = 0;  // bytes per second; 0: each node's own
    bool no_wait = false;
    bool dry_run = false;
};

struct PartitionArguments {
    std::optional<std::string> topic;
    std::optional<std::uint32_t> partition;
    std::vector<std::string> to;
    bool all = false;
    MoveOptions options;
};
int partition_move(const Context& context, const PartitionArguments& arguments);
int partition_moves(const Context& context, const PartitionArguments& arguments);
int partition_cancel(const Context& context, const PartitionArguments& arguments);

int cluster_rebalance(const Context& context, const MoveOptions& options);

// The part of `topic alter replicas=N` that follows the request. `admin` has sent it.
int wait_for_replicas(const Context& context, Admin& admin, const TopicInfo& altered);

struct NodeArguments {
    std::string name;
    bool undo = false;
    bool accept_loss = false;
    MoveOptions options;
};
int node_drain(const Context& context, const NodeArguments& arguments);
int node_remove(const Context& context, const NodeArguments& arguments);

}  // namespace sedge::cli
