// `sedge mqtt ...`. Each function returns an ExitCode.
#pragma once

#include <optional>
#include <string>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_mqtt_commands(CLI::App& app, Context& context);

struct MqttArguments {
    std::string filter, topic;  // of a rule
    std::string client_id;
    std::string mqtt_topic, value;  // of a message
    std::optional<std::string> expires;
    bool retain = false, waits = false;
};

int mqtt_rule_add(const Context& context, const MqttArguments& arguments);
int mqtt_rule_list(const Context& context, const MqttArguments& arguments);
int mqtt_rule_remove(const Context& context, const MqttArguments& arguments);

int mqtt_publish(const Context& context, const MqttArguments& arguments);
int mqtt_retained_list(const Context& context, const MqttArguments& arguments);
int mqtt_retained_clear(const Context& context, const MqttArguments& arguments);

int mqtt_client_list(const Context& context, const MqttArguments& arguments);
int mqtt_client_describe(const Context& context, const MqttArguments& arguments);
int mqtt_client_disconnect(const Context& context, const MqttArguments& arguments);
int mqtt_client_delete(const Context& context, const MqttArguments& arguments);

}  // namespace sedge::cli
