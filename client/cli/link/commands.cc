// The options and the help of `sedge link`.
#include "client/cli/link/commands.h"

#include <memory>

#include "client/cli/command_builder.h"
#include "client/cli/link/link_settings.h"

namespace sedge::cli {
namespace {

constexpr const char* kLinkCreateNotes =
    "This mesh opens the connection, so it may be behind NAT. The link is stored in the mesh, and copies each record "
    "once and in order whenever the far side is within reach. A missing topic is created at the receiver. In a "
    "PATTERN, * stands for any text; quote it, or the shell expands it. The far user needs write on pushed topics, "
    "read on pulled ones, and manage to create one. A link creates no topic in Kafka, and copies at least once with "
    "MQTT.";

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
    create->add_option("name", arguments->name, "The link's name: letters, digits, '.', '_' and '-'")->required();
    create->add_flag("--paused", arguments->paused, "Do not start it before `sedge link resume`");
    create->add_flag("--replace", arguments->replace, "Replace a link of this name; copying goes on where it was");
    create->add_flag("--no-wait", arguments->no_wait, "Do not wait up to 2s to see whether the link connects");
    add_link_options(*create, *arguments);
    run(create, context, arguments, link_create);
    run(add(*noun, "list", "List the links, with their states and lags", "sedge link list --json"), context, arguments,
        link_list);
    add_verb("describe", "Show a link's definition, each topic's lag, and the reason for a stall", "", link_describe);
    add_verb("pause", "Stop copying until `sedge link resume`", "", link_pause,
             "With --keep-until-sent, retention goes on keeping the unsent records.");
    add_verb("resume", "Continue a paused link where it was; a link that waits dials at once", "", link_resume);
    auto* alter =
        add(*noun, "alter", "Change some of a link's options", "sedge link alter hub --every 5m",
            "The other options and the link's secrets stay. An option that may be repeated replaces its whole list.");
    alter->add_option("name", arguments->name, "The link")->required();
    alter
        ->add_option("--unset", arguments->unset,
                     "Return an option to its default, such as --unset every; may be repeated")
        ->allow_extra_args(false)
        ->type_name("OPTION");
    add_link_options(*alter, *arguments);
    run(alter, context, arguments, [alter](const Context& given, const LinkArguments& all) {
        return link_alter(given, all, given_link_settings(*alter));
    });
    add_verb("delete", "Delete a link; the copied records stay", "", link_delete,
             "Retention no longer keeps its unsent records. A new link for the same topics continues where this one "
             "was.");
}

}  // namespace sedge::cli
