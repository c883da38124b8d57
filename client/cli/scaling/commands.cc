// The options and the help of the commands that move replicas.
#include "client/cli/scaling/commands.h"

#include "client/cli/command_builder.h"
#include "client/cli/parse.h"

namespace sedge::cli {
namespace {

constexpr const char* kWaitingNotes =
    "The mesh copies first and switches then, so clients go on meanwhile. The command waits and shows the progress. "
    "Ctrl-C ends only the waiting.";

CLI::Validator move_rate() {
    const auto to_number = [](std::string& text) {
        std::string_view size = trimmed(text);
        if (size.ends_with("/s")) size.remove_suffix(2);
        const auto bytes = parse_size_bytes(size);
        if (!bytes) return "'" + text + "' is not a rate such as 500KB: " + size_problem(size);
        if (*bytes == 0) return std::string("a rate of 0 would never finish; leave --rate out for the nodes' own");
        text = std::to_string(*bytes);
        return std::string();
    };
    return {to_number, ""};
}

void add_no_wait(CLI::App& command, MoveOptions& options) {
    command.add_flag("--no-wait", options.no_wait, "Return once the moves have started; see `sedge partition moves`");
}

void add_move_options(CLI::App& command, MoveOptions& options) {
    command
        .add_option("--rate", options.rate,
                    "Bytes a second that each node sends for these moves, such as 500KB (default: its move_rate)")
        ->type_name("RATE")
        ->transform(move_rate());
    add_no_wait(command, options);
}

void add_plan_options(CLI::App& command, MoveOptions& options) {
    command.add_flag("--dry-run", options.dry_run, "Print the moves without changing anything");
    add_move_options(command, options);
}

void add_partition_commands(CLI::App& app, Context& context) {
    auto* partition = add(app, "partition", "Move partitions between nodes", "sedge partition moves");
    partition->require_subcommand(1);
    const auto arguments = std::make_shared<PartitionArguments>();

    auto* move = add(*partition, "move", "Move a partition's replicas to these nodes",
                     "sedge partition move readings 0 --to b,c,d --rate 1MB", kWaitingNotes);
    move->add_option("topic", arguments->topic, "The topic")->required();
    move->add_option("partition", arguments->partition, "The partition")->required()->transform(whole_number());
    move->add_option("--to", arguments->to, "All its future replicas, the preferred leader first")
        ->required()
        ->delimiter(',')
        ->allow_extra_args(false)
        ->type_name("NODE,...");
    add_move_options(*move, arguments->options);
    run(move, context, arguments, partition_move);

    auto* moves = add(*partition, "moves", "List the moves under way, with their progress", "sedge partition moves");
    moves->add_option("topic", arguments->topic, "Only this topic");
    run(moves, context, arguments, partition_moves);

    auto* cancel = add(*partition, "cancel", "Cancel moves; the partitions return to the replicas that they had",
                       "sedge partition cancel readings 0",
                       "A drain or a removal starts its moves again; end it with `sedge node drain NAME --undo`.");
    auto* topic = cancel->add_option("topic", arguments->topic, "The topic");
    cancel->add_option("partition", arguments->partition, "The partition (default: all of the topic)")
        ->transform(whole_number());
    cancel->add_flag("--all", arguments->all, "Cancel the moves of all topics")->excludes(topic);
    cancel->add_flag("--no-wait", arguments->options.no_wait, "Return before the added replicas are dropped");
    run(cancel, context, arguments, partition_cancel);
}

void add_node_commands(CLI::App& app, Context& context) {
    auto* node = add(app, "node", "Drain and remove nodes", "sedge node remove edge-3");
    node->require_subcommand(1);
    const auto arguments = std::make_shared<NodeArguments>();

    auto* drain = add(*node, "drain", "Move all replicas off a node, and give it no new ones",
                      "sedge node drain edge-3", kWaitingNotes);
    drain->add_option("name", arguments->name, "The node")->required();
    add_plan_options(*drain, arguments->options);
    drain->add_flag("--undo", arguments->undo, "End a drain or an unfinished removal; the node takes replicas again")
        ->excludes("--dry-run")
        ->excludes("--rate");
    run(drain, context, arguments, node_drain);

    auto* remove = add(*node, "remove", "Drain a node, or rebuild a dead node's replicas, and then forget the node",
                       "sedge node remove edge-3",
                       std::string(kWaitingNotes) + " A node that is running stops once it has been removed.");
    remove->add_option("name", arguments->name, "The node")->required();
    add_plan_options(*remove, arguments->options);
    remove->add_flag("--accept-loss", arguments->accept_loss,
                     "Give up the records that only this node has, if it is dead");
    run(remove, context, arguments, node_remove);
}

}  // namespace

void add_scaling_commands(CLI::App& app, Context& context) {
    add_partition_commands(app, context);
    add_node_commands(app, context);
    const auto options = std::make_shared<MoveOptions>();
    auto* rebalance =
        add(*app.get_subcommand("cluster"), "rebalance", "Even out racks, disks and leaders with the fewest moves",
            "sedge cluster rebalance --dry-run", kWaitingNotes);
    add_plan_options(*rebalance, *options);
    run(rebalance, context, options, cluster_rebalance);
}

}  // namespace sedge::cli
