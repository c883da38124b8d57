#include "client/cli/definitions/plan.h"

#include "client/cli/exit_code.h"
#include "client/cli/mqtt/lag_warning.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "schema/support/closest_name.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli::definitions {
namespace {

std::string change_line(const PlannedChange& change) {
    return printable(formatted("{} {} {}{}{}", change.action, change.kind, change.name,
                               change.detail.empty() ? "" : ": ", change.detail)) +
           "\n";
}

std::string changes_json(const std::vector<PlannedChange>& changes, bool is_check) {
    const auto view = [](const PlannedChange& each) {
        return json_views::Json{
            {"action", each.action}, {"kind", each.kind}, {"name", each.name}, {"detail", each.detail}};
    };
    return json_views::document({{"changes", json_views::array_of(changes, view)}, {"check", is_check}},
                                JsonStyle::indented);
}

}  // namespace

void Plan::refuse(const Section& section, const Status& status) {
    if (exit_code_of(status) != kRefused || status.code == ErrorCode::not_authorized || is_retriable(status.code)) {
        failure = status;
        return;
    }
    const std::string message = folded_name(status.message);
    const auto place = [&message](const Setting& each) {
        return each.line == 0 ? std::string::npos : message.find(each.key);
    };
    const auto named = std::ranges::min_element(section.settings, {}, place);
    const bool is_named = named != section.settings.end() && place(*named) != std::string::npos;
    refuse(is_named ? named->line : section.line, formatted("{}: {}", excerpt(section.name), status.message));
}

void Plan::refuse_key(const Setting& setting, const std::vector<std::string>& known) {
    const std::string hint = did_you_mean(setting.key, known);
    refuse(setting.line, formatted("there is no key '{}'{}", excerpt(setting.key),
                                   hint.empty() ? "; known: " + join(known, ", ") : hint));
}

bool Plan::is_single(const Setting& setting) {
    if (setting.form == Setting::Form::list)
        refuse(setting.line, formatted("'{}' takes one value, and no list", excerpt(setting.key)));
    return setting.form != Setting::Form::list;
}

void plan_all(Plan& plan) {
    for (const auto step :
         {plan_topics, plan_rules, plan_users, plan_entries, plan_links, plan_expectations, plan_topic_removals})
        step(plan);
}

std::string difference_text(const Settings& before, const Settings& after) {
    std::vector<std::string> parts;
    for (const Setting& each : after) {
        const Setting* old = find_setting(before, each.key);
        if (old == nullptr || old->values != each.values) parts.push_back(each.key + "=" + join(each.values));
    }
    for (const Setting& each : before) {
        if (find_setting(after, each.key) == nullptr) parts.push_back("default " + each.key);
    }
    return join(parts, ", ");
}

int carry_out(const Context& context, Plan& plan, const std::string& path, bool is_check) {
    if (!plan.failure.ok()) return report_failure(context, "check the changes", plan.failure);
    std::ranges::stable_sort(plan.mistakes, {}, &std::pair<std::uint32_t, std::string>::first);
    for (const auto& [line, message] : plan.mistakes)
        complain(line == 0 ? message : formatted("{}:{}: {}", path, line, message));
    if (!plan.mistakes.empty()) return refuse_usage("nothing was changed");
    for (const std::string& each : plan.warnings) complain("warning: " + each);
    if (std::ranges::any_of(plan.changes, [](const PlannedChange& each) { return each.kind == "rule"; }))
        warn_of_overtaking(plan.mesh.calls);
    for (const PlannedChange& each : plan.changes) {
        if (const Status status = is_check ? Status{} : each.make(); !status.ok()) {
            const int code = report_failure(context, formatted("{} {} {}", each.action, each.kind, each.name), status);
            if (&each == &plan.changes.front()) return code;
            complain("the changes before this one are made; run the command again for the rest");
            return kLeftUndone;
        }
        if (!context.json) print(change_line(each));
    }
    if (!print(context.json ? changes_json(plan.changes, is_check) : plan.changes.empty() ? "nothing to change\n" : ""))
        return kLeftUndone;
    return is_check && !plan.changes.empty() ? kRefused : kDone;
}

}  // namespace sedge::cli::definitions
