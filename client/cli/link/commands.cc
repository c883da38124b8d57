// The options and the help of `sedge link`.
#include "client/cli/link/commands.h"

#include <memory>

#include "client/cli/command_builder.h"

namespace sedge::cli {
namespace {

constexpr const char* kLinkCreateNotes =
    "This mesh opens the connection, so it may be behind NAT. The link is stored in the mesh, and copies each record "
    "once and in order whenever the far side is within reach. A missing topic is created at the receiver. In a "
    "PATTERN, * stands for any text; quote it, or the shell expands it. The far user needs write on pushed topics, "
    "read on pulled ones, and manage to create one. A link creates no topic in Kafka, and copies at least once with "
    "MQTT.";

void add_link_rate(CLI::App& command, LinkArguments& arguments) {
    command.add_option("--rate", arguments.rate, "Bytes a second in each direction, such as 50KB; 0 for no limit")
        ->type_name("RATE")
        ->transform(bytes_per_second());
}

void add_link_create_options(CLI::App& command, LinkArguments& arguments) {
    const auto add_list = [&command](const char* name, std::vector<std::string>& values, const char* type,
                                     const char* help) {
        return command.add_option(name, values, help)->allow_extra_args(false)->type_name(type);
    };
    command.add_option("name", arguments.name, "The link's name: letters, digits, '.', '_' and '-'")->required();
    add_list("--remote", arguments.remotes, "HOST:PORT",
             "Nodes of the far mesh, separated by commas; or kafka://, kafkas://, mqtt:// or mqtts://HOST:PORT");
    add_list("--push", arguments.push, "PATTERN", "Copy these topics to the far side; may be repeated");
    add_list("--pull", arguments.pull, "PATTERN",
             "Copy these topics, or MQTT filters, from the far side; may be repeated");
    add_list("--key", arguments.keys, "FILTER", "Copy only records with this key, such as 'oslo/#'; may be repeated");
    command
        .add_option("--as", arguments.as,
                    "A topic's name at the receiver, with {topic}, {link} and {mesh}, such as 'oslo.{topic}' "
                    "(default: the same name); for MQTT a prefix")
        ->type_name("TEMPLATE");
    command.add_option("--from", arguments.from, "Where to begin in a partition that the receiver has nothing of")
        ->type_name("beginning|end|TIME")
        ->capture_default_str();
    add_link_rate(command, arguments);
    add_list("--priority", arguments.priorities, "N",
             "0 to 1000; higher ones go first, also across links (default: 0). PATTERN=N sets it for some topics");
    command.add_flag("--keep-until-sent", arguments.keep_until_sent,
                     "Retention keeps the records of pushed topics until the far side has them");
    command
        .add_option("--every", arguments.every,
                    "Gather records, and send them this often; topics that --priority raises go at once")
        ->type_name("DURATION");
    command.add_option("--keep-alive", arguments.keep_alive, "How often an idle link tests its line (default: 1m)")
        ->type_name("DURATION");
    command.add_option("--compression", arguments.compression, "On the wire")
        ->type_name("zstd|lz4|none")
        ->capture_default_str();
    command.add_flag("--paused", arguments.paused, "Do not start it before `sedge link resume`");
    command.add_flag("--replace", arguments.replace, "Replace a link of this name; copying goes on where it was");
    command.add_flag("--no-wait", arguments.no_wait, "Do not wait up to 2s to see whether the link connects");
    add_remote_options(command, arguments.remote);
}

}  // namespace

void add_link_commands(CLI::App& app, Context& context) {
    auto* noun = add(app, "link", "Copy topics to and from other meshes, Kafka and MQTT", "sedge link list");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<LinkArguments>();
    const auto add_verb = [&](const std::string& verb, const char* what, const char* options, auto work,
                              const std::string& notes = {}) {
        auto* command = add(*noun, verb, what, "sedge link " + verb + " hub" + options, notes);
        command->add_option("name", arguments->name, "The link")->required();
        run(command, context, arguments, work);
        return command;
    };

    auto* create =
        add(*noun, "create", "Create a link that pushes or pulls topics",
            "sedge link create hub --remote hub.example.org:7701 --push 'plant.*' --rate 50KB", kLinkCreateNotes);
    add_link_create_options(*create, *arguments);
    run(create, context, arguments, link_create);
    run(add(*noun, "list", "List the links, with their states and lags", "sedge link list --json"), context, arguments,
        link_list);
    add_verb("describe", "Show a link's definition, each topic's lag, and the reason for a stall", "", link_describe);
    add_verb("pause", "Stop copying until `sedge link resume`", "", link_pause,
             "With --keep-until-sent, retention goes on keeping the unsent records.");
    add_verb("resume", "Continue a paused link where it was; a link that waits dials at once", "", link_resume);
    auto* alter = add_verb("alter", "Change a link's rate limit or priority", " --rate 200KB", link_alter,
                           "To change anything else, use `sedge link create --replace`.");
    add_link_rate(*alter, *arguments);
    alter->add_option("--priority", arguments->priority, "0 to 1000; higher ones go first")
        ->transform(whole_number())
        ->check(CLI::Range(0U, limits::kMaxLinkPriority));
    add_verb("delete", "Delete a link; the copied records stay", "", link_delete,
             "Retention no longer keeps its unsent records. A new link for the same topics continues where this one "
             "was.");
}

}  // namespace sedge::cli
