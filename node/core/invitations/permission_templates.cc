#include "node/core/invitations/permission_templates.h"

#include <algorithm>
#include <string>

#include "schema/invitations.h"
#include "schema/keys/key_permissions.h"
#include "schema/mqtt/topic_names.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"

namespace sedge::node {
namespace {

// No user has this name. What it reaches, every name does.
constexpr std::string_view kNobody = "\x01";

Permission permission_for(std::string_view user, Permission permission) {
    std::string& pattern = permission.pattern;
    for (std::size_t at = 0; (at = pattern.find(kUserPlaceholder, at)) != std::string::npos; at += user.size())
        pattern.replace(at, kUserPlaceholder.size(), user);
    return permission;
}

// Each of the two is a name, or a prefix with '*'.
bool patterns_overlap(std::string_view one, std::string_view other) {
    return pattern_matches(one, other) || pattern_matches(other, one);
}

bool reaches(std::string_view user, const Permission& from_template, const Permission& other) {
    const Permission own = permission_for(user, from_template);
    if (own.resource != other.resource || !patterns_overlap(own.pattern, other.pattern)) return false;
    const std::size_t name_at = from_template.pattern.find(kUserPlaceholder);
    if (name_at != std::string::npos)
        return !other.pattern.ends_with('*') ||
               !pattern_matches(other.pattern, from_template.pattern.substr(0, name_at));
    const std::string keys = key_filter_for(user, own.key);
    return keys != own.key && !other.key.empty() && mqtt::overlaps(keys, other.key) &&
           !mqtt::overlaps(key_filter_for(kNobody, own.key), other.key);
}

// The message goes to a stranger, so it names neither the user nor the topic.
Status name_reaches(std::string_view user, const char* what) {
    return {ErrorCode::not_authorized, "the name '" + std::string(user) +
                                           "' is refused, because its permissions would reach " + what +
                                           "; choose another"};
}

}  // namespace

Status check_templates(const std::vector<Permission>& templates) {
    if (templates.empty() || templates.size() > limits::kMaxInvitationPermissions) {
        return {ErrorCode::bad_request,
                formatted("an invitation gives 1 to {} permissions", limits::kMaxInvitationPermissions)};
    }
    for (const Permission& each : templates) {
        const bool is_too_long = each.pattern.size() > limits::kMaxTopicNameBytes;
        const Status status = check_permission(is_too_long ? each : permission_for("u", each));
        if (!status.ok()) return {status.code, "'" + printable(excerpt(each.pattern)) + "': " + status.message};
    }
    return {};
}

std::vector<Permission> permissions_for(std::string_view user, const std::vector<Permission>& templates) {
    std::vector<Permission> permissions;
    permissions.reserve(templates.size());
    for (const Permission& each : templates) permissions.push_back(permission_for(user, each));
    std::ranges::sort(permissions);
    permissions.erase(std::unique(permissions.begin(), permissions.end()), permissions.end());
    return permissions;
}

Status check_reach(std::string_view user, const std::vector<Permission>& templates, std::string_view other_user,
                   std::vector<Permission> of_other) {
    for (Permission& each : of_other) each.key = key_filter_for(other_user, each.key);
    return check_named(user, templates, of_other, "those of another user");
}

Status check_named(std::string_view user, const std::vector<Permission>& templates,
                   const std::vector<Permission>& named, const char* what) {
    for (const Permission& each : templates) {
        if (std::ranges::any_of(named, [&](const Permission& other) { return reaches(user, each, other); }))
            return name_reaches(user, what);
    }
    return {};
}

Status check_reach(std::string_view user, const std::vector<Permission>& templates, const UserDirectory& users,
                   const Catalogue& catalogue) {
    for (const Permission& each : templates) {
        const Permission own = permission_for(user, each);
        if (const Status status = check_permission(own); !status.ok())
            return {status.code,
                    "the name '" + std::string(user) + "' cannot be part of a permission: " + status.message};
        if (own == each || own.resource != ResourceKind::topic) continue;
        const auto is_reached = [&](const auto& topic) { return pattern_matches(own.pattern, topic.first); };
        if (std::ranges::any_of(catalogue.topics(), is_reached))
            return name_reaches(user, "a topic that exists already");
    }
    for (const auto& [name, other] : users.all()) {
        const std::string_view holder = name == kEveryUser ? kNobody : name;
        if (Status status = check_reach(user, templates, holder, users.permissions_of(name)); !status.ok())
            return status;
    }
    return {};
}

std::vector<Permission> named_by(const std::vector<MqttRule>& rules) {
    std::vector<Permission> named;
    for (const MqttRule& each : rules) {
        named.push_back({{}, ResourceKind::topic, each.topic});
        named.push_back({{}, ResourceKind::topic, "*", each.filter});
    }
    return named;
}

std::vector<Permission> named_by(const LinkDefinition& link) {
    std::vector<Permission> named{{{}, ResourceKind::group, "link." + link.name}};
    std::vector<std::string> topics = link.push;
    for (const std::string& each : link.pull) {
        if (remote_kind_of(link) != RemoteKind::mqtt)
            topics.push_back(link_target_topic(link, each, "*", true));
        else
            named.push_back(
                {{}, ResourceKind::topic, "*", (link.push.empty() ? mqtt_prefix_of(link, "+") : "") + each});
    }
    if (!link.remote.dead_letter.empty()) topics.push_back(link.remote.dead_letter);
    for (std::string& topic : topics) {
        if (const std::size_t star = topic.find('*'); star != std::string::npos) topic.resize(star + 1);
        named.push_back({{}, ResourceKind::topic, topic});
        for (const std::string& key : link.keys) named.push_back({{}, ResourceKind::topic, topic, key});
    }
    return named;
}

}  // namespace sedge::node
