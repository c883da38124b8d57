// `sedge mqtt rule ...`: the work.
#include "client/cli/mqtt/commands.h"

#include <utility>
#include "client/cli/mqtt/lag_warning.h"
#include "client/cli/one_request.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/table.h"
#include "client/cli/sites/ticket.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/text/mqtt_json.h"

namespace sedge::cli {
namespace {

// A site's messages go on to the hub from the topics that store them now.
void extend_uplink(backup::MeshCalls& calls, LinkDefinition link, const std::vector<MqttRule>& rules) {
    const std::vector<std::string> topics = topics_to_push(link, rules);
    if (std::exchange(link.push, topics) == topics) return;
    const Status status =
        calls.call({}, CreateLinkRequest{.link = link, .replace = true, .keeps_secrets = true}).status;
    complain(status.ok() ? "note: the link 'hub' now pushes " + join(topics, ", ")
                         : "warning: the link 'hub' does not follow the rule, so run `sedge site join` again: " +
                               status.message);
}

void follow_rules(backup::MeshCalls& calls, const MqttRulesResponse& rules) {
    warn_of_overtaking(calls);
    const Reply reply = calls.call({}, ListLinksRequest{});
    if (!reply.status.ok()) return;
    for (const LinkInfo& each : std::get<ListLinksResponse>(reply.body).links) {
        if (is_uplink(each.link)) extend_uplink(calls, each.link, mqtt::all_rules(rules));
    }
}

// Without `done` it prints the table of rules.
int request_mqtt_rules(const Context& context, const RequestBody& request, const std::string& what,
                       const std::string& done, const std::string& unchanged) {
    const auto show = [&](backup::MeshCalls& calls, const MqttRulesResponse& response) {
        if (response.changed) follow_rules(calls, response);
        Table table({"FILTER", "TOPIC", "FROM"});
        for (const auto& [list, source] :
             {std::pair(&response.rules, "mesh"), std::pair(&response.file_rules, "file")}) {
            for (const MqttRule& rule : *list) table.row({rule.filter, rule.topic, source});
        }
        std::string text =
            done.empty() ? table.text(context.display) : printable(response.changed ? done : unchanged) + "\n";
        if (context.json) text = mqtt_rules_json(response, JsonStyle::indented);
        return print(text) ? kDone : kLeftUndone;
    };
    return with_response<MqttRulesResponse>(context, what, request, show);
}

}  // namespace

int mqtt_rule_add(const Context& context, const MqttArguments& arguments) {
    const std::string rule = "rule '" + arguments.filter + "' -> " + arguments.topic;
    const auto add = [&](backup::MeshCalls&, const MqttRulesResponse& before) {
        const auto former = std::ranges::find(before.rules, arguments.filter, &MqttRule::filter);
        const std::string done = former == before.rules.end() ? " added" : " replaces the one to " + former->topic;
        return request_mqtt_rules(context, AddMqttRuleRequest{arguments.filter, arguments.topic}, "add the rule",
                                  rule + done, rule + " exists already");
    };
    return with_response<MqttRulesResponse>(context, "add the rule", ListMqttRulesRequest{}, add);
}

int mqtt_rule_list(const Context& context, const MqttArguments& /*arguments*/) {
    return request_mqtt_rules(context, ListMqttRulesRequest{}, "list the rules", {}, {});
}

int mqtt_rule_remove(const Context& context, const MqttArguments& arguments) {
    const std::string rule = "rule '" + arguments.filter + "'";
    return request_mqtt_rules(context, RemoveMqttRuleRequest{arguments.filter}, "remove the rule", rule + " removed",
                              "the mesh has no " + rule + "; one in a node's file is removed there");
}

}  // namespace sedge::cli
