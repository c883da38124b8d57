// The command line of each noun: options, help and an example. The work is in NOUN_commands.cc and VERB_command.cc.
#include "client/cli/commands.h"

#include <CLI/CLI.hpp>
#include <memory>

#include "schema/limits.h"
#include "schema/quantity.h"

namespace sedge::cli {
namespace {

CLI::App* add(CLI::App& app, const std::string& name, const std::string& what, const std::string& example) {
    auto* command = app.add_subcommand(name, what);
    command->footer("\nExample: " + example);
    return command;
}

// CLI11's own complaint names the range of a double, and it takes 010 for 8.
CLI::Validator whole_number() {
    const auto make_plain = [](std::string& text) {
        const auto number = parse_whole_number(text);
        if (!number) return "'" + text + "' is not a whole number (0 or more)";
        text = std::to_string(*number);
        return std::string();
    };
    return {make_plain, ""};
}

// Runs `work` with the arguments that the command line filled in.
template <class Arguments, class Work>
void run(CLI::App* command, Context& context, const std::shared_ptr<Arguments>& arguments, Work work) {
    command->callback([&context, arguments, work] {
        context.action = [&context, arguments, work] { return work(context, *arguments); };
    });
}

}  // namespace

void add_topic_commands(CLI::App& app, Context& context) {
    auto* topic = add(app, "topic", "Make, look at, change and delete topics", "sedge topic list");
    topic->require_subcommand(1);
    const auto arguments = std::make_shared<TopicArguments>();

    auto* create = add(*topic, "create", "Make a topic", "sedge topic create readings -p 4 -c retention=7d");
    create->add_option("name", arguments->name, "Its name: letters, digits, '.', '_', '-'")->required();
    create->add_option("-p,--partitions", arguments->partitions, "How many partitions")
        ->transform(whole_number())->check(CLI::Range(1u, limits::kMaxPartitionsPerTopic))->capture_default_str();
    create->add_option("-r,--replicas", arguments->replicas, "On how many nodes")
        ->transform(whole_number())->check(CLI::Range(1u, limits::kMaxReplicas))->capture_default_str();
    create->add_option("-c,--config", arguments->config,
                       "key=value of min_insync, retention (7d), retention_bytes, cleanup=delete, durability=fsync|os, max_batch_bytes")
        ->allow_extra_args(false)->type_name("KEY=VALUE");
    run(create, context, arguments, topic_create);

    auto* list = add(*topic, "list", "All topics", "sedge topic list --json");
    run(list, context, arguments, [](const Context& c, const TopicArguments&) { return topic_list(c); });

    auto* describe = add(*topic, "describe", "One topic: configuration, and each partition's leader and offsets",
                         "sedge topic describe readings");
    describe->add_option("name", arguments->name, "The topic")->required();
    run(describe, context, arguments, topic_describe);

    auto* alter = add(*topic, "alter", "Change a topic's configuration", "sedge topic alter readings retention=30d");
    alter->add_option("name", arguments->name, "The topic")->required();
    alter->add_option("config,-c,--config", arguments->config, "What to change")->required()->type_name("KEY=VALUE");
    run(alter, context, arguments, topic_alter);

    auto* remove = add(*topic, "delete", "Delete a topic and all its records", "sedge topic delete readings");
    remove->add_option("name", arguments->name, "The topic")->required();
    remove->add_flag("--accept-loss", arguments->accept_loss, "Needed for __groups, where the nodes keep how far every consumer group has read");
    run(remove, context, arguments, topic_delete);

    auto* recover = add(*topic, "recover", "Bring back partitions whose in-sync replicas are all lost or damaged, from whatever is left",
                        "sedge topic recover readings -p 3 --accept-loss");
    recover->add_option("name", arguments->name, "The topic")->required();
    recover->add_option("-p,--partition", arguments->partition, "Only this partition; else all that need it")->transform(whole_number());
    recover->add_flag("--accept-loss", arguments->accept_loss, "Acknowledged records may be lost: needed, since this cannot be undone");
    recover->add_flag("--damaged", arguments->damaged, "Give up only records that are damaged on the leader's disk and that no living replica has");
    run(recover, context, arguments, topic_recover);
}

void add_produce_command(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<ProduceArguments>();
    auto* produce_command = add(app, "produce",
                                "Publish standard input, a record a line (all before its \\n), each sent as it comes. Lines that are not "
                                "acknowledged in time are named, and the next ones go on",
                                "echo 'boiler:71.5' | sedge produce readings -K :");
    produce_command->add_option("topic", arguments->topic, "Where to")->required();
    auto* key = produce_command->add_option("-k,--key", arguments->key, "The key of every record");
    produce_command->add_option("-K,--key-delimiter", arguments->key_delimiter, "Each line is KEY, this delimiter, VALUE")->excludes(key);
    produce_command->add_option("-p,--partition", arguments->partition, "The partition; else by the key's hash")->transform(whole_number());
    produce_command->add_option("-H,--header", arguments->headers, "A header of every record; may be repeated")
        ->allow_extra_args(false)->type_name("NAME=VALUE");
    produce_command->add_option("-z,--compression", arguments->compression, "Compress batches")->check(CLI::IsMember({"zstd", "lz4"}));
    produce_command->add_option("--acks", arguments->acks, "What an acknowledgement means: 0 nothing, 1 stored by the leader, all in-sync replicas")
        ->check(CLI::IsMember({"0", "1", "all"}))->capture_default_str();
    produce_command->add_flag("-v,--verbose", arguments->verbose, "Print each acknowledgement");
    run(produce_command, context, arguments, produce);
}

void add_consume_command(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<ConsumeArguments>();
    auto* consume_command = add(app, "consume", "Print records", "sedge consume readings -o -10 -e -f '%p %o %k %v\\n'");
    consume_command->add_option("topic", arguments->topic, "Where from")->required();
    consume_command->add_option("-p,--partition", arguments->partitions, "Only these partitions, for example 0,2")
        ->delimiter(',')->allow_extra_args(false)->transform(whole_number());
    consume_command->add_option("-o,--offset", arguments->from,
                                "Where to begin: beginning, end, an offset, -N (the last N of each partition), @TIME (seconds or ms since 1970, or ISO 8601 in UTC)")
        ->capture_default_str();
    consume_command->add_option("-n,--count", arguments->count, "Stop after so many records")->transform(whole_number());
    consume_command->add_flag("-e,--exit", arguments->stop_at_end, "Stop at the end; with -g as soon as the group has read all that was there");
    consume_command->add_option("-f,--format", arguments->format,
                                "%t topic, %p partition, %o offset, %T timestamp, %k key, %v value, %h headers, \\n, \\t")
        ->capture_default_str();
    consume_command->add_option("--label", arguments->labels,
                                "Where you are, wide to narrow (--label site=oslo --label rack=2): reads from the in-sync replica nearest to that")
        ->allow_extra_args(false)->type_name("KEY=VALUE");
    consume_command->add_option("-g,--group", arguments->group,
                                "As a member of this consumer group: its members share the partitions and go on where the group stopped; "
                                "-o counts only where it has not begun");
    run(consume_command, context, arguments, consume);
}

void add_group_commands(CLI::App& app, Context& context) {
    auto* group = add(app, "group", "Consumer groups: who reads what, and how far", "sedge group describe alarms");
    group->require_subcommand(1);
    const auto arguments = std::make_shared<GroupArguments>();

    auto* list = add(*group, "list", "All groups", "sedge group list --json");
    run(list, context, arguments, [](const Context& c, const GroupArguments&) { return group_list(c); });

    auto* describe = add(*group, "describe", "One group: its members, what each reads, and how far behind it is", "sedge group describe alarms");
    describe->add_option("name", arguments->name, "The group")->required();
    run(describe, context, arguments, group_describe);

    auto* seek = add(*group, "seek", "Have a group go on elsewhere in a topic; it must have no members at the moment",
                     "sedge group seek alarms --topic readings --to @2025-03-01");
    seek->add_option("name", arguments->name, "The group")->required();
    seek->add_option("--topic", arguments->topic, "The topic")->required();
    seek->add_option("-p,--partition", arguments->partition, "Only this partition")->transform(whole_number());
    seek->add_option("--to", arguments->to, "beginning, end, an offset, -N (the last N of each partition), @TIME")->required();
    run(seek, context, arguments, group_seek);

    auto* remove = add(*group, "delete", "Forget a group and how far it has read", "sedge group delete alarms");
    remove->add_option("name", arguments->name, "The group")->required();
    run(remove, context, arguments, group_delete);
}

void add_cluster_commands(CLI::App& app, Context& context) {
    auto* cluster = add(app, "cluster", "Look at the mesh", "sedge cluster info");
    cluster->require_subcommand(1);
    const auto nothing = std::make_shared<int>();
    auto* info = add(*cluster, "info", "The nodes, their state and versions", "sedge cluster info");
    run(info, context, nothing, [](const Context& c, int) { return cluster_info(c); });
    auto* health = add(*cluster, "health", "Exits 0 only when no node is in trouble, and every partition has a leader and all its replicas in sync", "sedge cluster health || alarm");
    run(health, context, nothing, [](const Context& c, int) { return cluster_health(c); });
    auto* voters = add(*cluster, "voters", "Which nodes decide about topics and leaders, and a change of them under way", "sedge cluster voters");
    run(voters, context, nothing, [](const Context& c, int) { return cluster_voters(c); });
}

}  // namespace sedge::cli
