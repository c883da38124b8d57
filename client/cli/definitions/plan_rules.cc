// The MQTT rules and the expectations of a plan.
#include <algorithm>

#include "client/cli/definitions/plan.h"
#include "client/cli/sites/ticket.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/quantity.h"

namespace sedge::cli::definitions {
namespace {

bool has_rule(const Plan& plan, const MqttRule& rule) { return std::ranges::contains(plan.rules, rule); }

void plan_rule_removal(Plan& plan, const std::string& filter, std::string detail) {
    std::erase_if(plan.rules, [&filter](const MqttRule& each) { return each.filter == filter; });
    plan.changes.push_back({"remove", "rule", filter, std::move(detail), [&calls = plan.mesh.calls, filter] {
                                return calls.call({}, RemoveMqttRuleRequest{filter}).status;
                            }});
}

void plan_rule(Plan& plan, const MqttRule& rule, std::uint32_t line) {
    if (has_rule(plan, rule)) return;
    const bool exists = std::ranges::contains(plan.rules, rule.filter, &MqttRule::filter);
    if (const Status status = mqtt::add_rule(plan.rules, rule); !status.ok()) return plan.refuse(line, status.message);
    plan.changes.push_back(
        {exists ? "change" : "add", "rule", rule.filter, "to " + rule.topic, [&calls = plan.mesh.calls, rule] {
             return calls.call({}, AddMqttRuleRequest{rule.filter, rule.topic}).status;
         }});
}

// The narrower of two rules always counts first. Where they overlap only in part, the file's order does.
bool stands_too_early(const Plan& plan, const MqttRule& rule, const std::vector<MqttRule>& earlier) {
    const auto place = std::ranges::find(plan.rules, rule.filter, &MqttRule::filter);
    return std::ranges::any_of(place, plan.rules.end(), [&](const MqttRule& later) {
        return later.topic != rule.topic && std::ranges::contains(earlier, later) &&
               mqtt::overlaps(later.filter, rule.filter) && !mqtt::covers(later.filter, rule.filter);
    });
}

}  // namespace

void plan_rules(Plan& plan) {
    plan.rules = plan.mesh.rules.rules;
    std::vector<MqttRule> earlier;
    for (const Setting& each : plan.wanted.rules) {
        const MqttRule rule{each.key, each.value()};
        if (const Status status = mqtt::check_rule(rule); !status.ok()) {
            plan.refuse(each.line, status.message);
            continue;
        }
        if (stands_too_early(plan, rule, earlier))
            plan_rule_removal(plan, rule.filter, "to add it behind the rules above it");
        plan_rule(plan, rule, each.line);
        earlier.push_back(rule);
    }
    for (const MqttRule& each : plan.mesh.rules.rules) {
        if (plan.prunes && find_setting(plan.wanted.rules, each.filter) == nullptr && !is_topic_of_sites(each.topic))
            plan_rule_removal(plan, each.filter, {});
    }
    // Commands get a topic of their own, unless the site has chosen one.
    for (const std::string& filter : plan.ticket ? plan.ticket->down : std::vector<std::string>()) {
        if (!std::ranges::contains(plan.rules, filter, &MqttRule::filter))
            plan_rule(plan, {filter, std::string(kDownTopic)}, 0);
    }
    plan.rules.append_range(plan.mesh.rules.file_rules);
    for (const MqttRule& each : plan.rules) plan.used_topics.insert(each.topic);
}

void plan_expectations(Plan& plan) {
    backup::MeshCalls& calls = plan.mesh.calls;
    for (const Setting& each : plan.wanted.expectations) {
        const SiteExpectation wanted{each.key, parse_duration_ms(each.value()).value_or(0)};
        if (const Status status = check_expectation(wanted); !status.ok()) plan.refuse(each.line, status.message);
        if (std::ranges::contains(plan.mesh.expectations, wanted)) continue;
        const bool exists = std::ranges::contains(plan.mesh.expectations, wanted.pattern, &SiteExpectation::pattern);
        plan.changes.push_back({exists ? "change" : "add", "expectation", wanted.pattern,
                                "within " + format_duration_ms(wanted.within_ms),
                                [&calls, wanted] { return calls.call({}, ExpectSitesRequest{wanted}).status; }});
    }
    for (const SiteExpectation& each : plan.mesh.expectations) {
        const UserInfo* user = plan.mesh.find_user(each.pattern);
        if (!plan.prunes || find_setting(plan.wanted.expectations, each.pattern) != nullptr ||
            (user != nullptr && has_ticket(*user)))
            continue;
        plan.changes.push_back({"remove", "expectation", each.pattern, {}, [&calls, name = each.pattern] {
                                    return calls.call({}, ForgetSiteRequest{name}).status;
                                }});
    }
}

}  // namespace sedge::cli::definitions
