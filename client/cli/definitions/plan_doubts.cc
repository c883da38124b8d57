// What a file may mean, but probably does not. Each doubt is a warning, since an export can have the same lines.
#include <algorithm>
#include <ranges>

#include "client/cli/definitions/plan.h"
#include "client/cli/output/complaint.h"
#include "client/cli/security/permission_text.h"
#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"
#include "schema/support/join.h"

namespace sedge::cli::definitions {
namespace {

void doubt_topic(Plan& plan, const Setting& setting, const std::string& topic) {
    std::vector<std::string> known{std::string(kUpTopic), std::string(kDownTopic)};
    known.append_range(plan.wanted.topics | std::views::transform(&Section::name));
    known.append_range(plan.mesh.topics | std::views::transform(&TopicInfo::name));
    if (topic.ends_with('*') || std::ranges::contains(known, topic)) return;
    if (const std::string hint = did_you_mean(topic, known); !hint.empty())
        plan.warnings.push_back(formatted("line {}: there is no topic '{}'{}", setting.line, topic, hint));
}

void doubt_permission(Plan& plan, const Setting& setting, const Permission& permission) {
    if (permission.resource == ResourceKind::topic) doubt_topic(plan, setting, permission.pattern);
    for (const std::string_view level : split_at('/', permission.key)) {
        if (level == "%u" || level == "%c" || (level.starts_with('{') && level != kUserPlaceholder))
            plan.warnings.push_back(formatted("line {}: '{}' stands for itself; a user's name is written {}",
                                              setting.line, level, kUserPlaceholder));
    }
}

}  // namespace

void add_doubts(Plan& plan) {
    for (const Setting& rule : plan.wanted.rules) doubt_topic(plan, rule, rule.value());
    for (const Section& user : plan.wanted.users) {
        const Setting* allowed = find_setting(user.settings, "allow");
        if (allowed == nullptr) continue;
        for (const std::string& text : allowed->values) {
            if (const Result<Permission> each = parse_permission(text); each.ok())
                doubt_permission(plan, *allowed, *each);
        }
    }
}

}  // namespace sedge::cli::definitions
