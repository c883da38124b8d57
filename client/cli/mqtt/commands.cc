// The options and the help of `sedge mqtt`.
#include "client/cli/mqtt/commands.h"

#include <memory>

#include "client/cli/command_builder.h"

namespace sedge::cli {

void add_mqtt_commands(CLI::App& app, Context& context) {
    auto* noun = add(app, "mqtt", "Manage MQTT's rules, devices and retained messages", "sedge mqtt client list");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<MqttArguments>();

    auto* rule = add(*noun, "rule", "Say which topic stores which MQTT messages", "sedge mqtt rule list");
    rule->require_subcommand(1);
    auto* adding =
        add(*rule, "add", "Store the messages that match a filter in a topic", "sedge mqtt rule add 'plant/#' plant",
            "The rule holds on all nodes at once. Absent devices keep what was queued for them.");
    adding->add_option("filter", arguments->filter, "An MQTT topic filter, with + and #")->required();
    adding->add_option("topic", arguments->topic, "The topic; it is created with its first message")->required();
    run(adding, context, arguments, mqtt_rule_add);
    run(add(*rule, "list", "List the rules; the first that matches counts", "sedge mqtt rule list --json"), context,
        arguments, mqtt_rule_list);
    auto* removing = add(*rule, "remove", "Remove a rule; its topic stays", "sedge mqtt rule remove 'plant/#'");
    removing->add_option("filter", arguments->filter, "The rule's filter")->required();
    run(removing, context, arguments, mqtt_rule_remove);

    auto* publishing = add(*noun, "publish", "Send a message to the subscribers of an MQTT topic",
                           "sedge mqtt publish boiler/setpoint 60 --retain",
                           "The rules choose the topic that stores the message. Each subscriber gets it with the QoS "
                           "of its subscription.");
    publishing->add_option("mqtt_topic", arguments->mqtt_topic, "The MQTT topic")->required();
    publishing->add_option("value", arguments->value, "The payload")->required();
    publishing->add_flag("-r,--retain", arguments->retain,
                         "Keep it for later subscribers; an empty value clears the retained message");
    publishing->add_option("--expires", arguments->expires, "No subscriber gets it after this time, such as 5m")
        ->type_name("DURATION");
    publishing->add_flag("--wait", arguments->waits,
                         "At a hub: wait until the site has stored it, or until --expires or a given --timeout");
    run(publishing, context, arguments, mqtt_publish);

    auto* retained =
        add(*noun, "retained", "See and clear the messages that new subscribers get first", "sedge mqtt retained list");
    retained->require_subcommand(1);
    auto* listing =
        add(*retained, "list", "List the retained messages that you may read", "sedge mqtt retained list 'boiler/#'");
    listing->add_option("filter", arguments->filter, "An MQTT topic filter; by default #");
    run(listing, context, arguments, mqtt_retained_list);
    auto* clearing = add(*retained, "clear", "Clear the retained messages that match a filter",
                         "sedge mqtt retained clear 'boiler/#'", "Subscribers get an empty message for each.");
    clearing->add_option("filter", arguments->filter, "An MQTT topic filter, with + and #")->required();
    run(clearing, context, arguments, mqtt_retained_clear);

    auto* client = add(*noun, "client", "See and manage the sessions of devices", "sedge mqtt client list");
    client->require_subcommand(1);
    run(add(*client, "list", "List the connected, the absent and the departed devices", "sedge mqtt client list --json",
            "A client without an id of its own, a will and a lasting session is not listed."),
        context, arguments, mqtt_client_list);
    const auto add_verb = [&](const std::string& verb, const char* what, auto work) {
        auto* command = add(*client, verb, what, "sedge mqtt client " + verb + " boiler");
        command->add_option("id", arguments->client_id, "The client id")->required();
        run(command, context, arguments, work);
    };
    add_verb("describe", "Show a device's session, subscriptions and backlog", mqtt_client_describe);
    add_verb("disconnect", "Close a device's connection; its session stays", mqtt_client_disconnect);
    add_verb("delete", "End a device's session, with its subscriptions and backlog", mqtt_client_delete);
}

}  // namespace sedge::cli
