// `sedge acl ...`: the work.
#include <algorithm>

#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/json.h"
#include "schema/util/printable.h"
#include "schema/util/shell_word.h"

namespace sedge::cli {
namespace {

// As it is typed: "read --topic 'plant.*'".
std::string permission_words(const Permission& permission) {
    const std::string_view flag =
        permission.resource == ResourceKind::transaction ? "transactional-id" : to_string(permission.resource);
    return std::string(to_string(permission.operation)) + " --" + std::string(flag) + " " +
           shell_word(permission.pattern);
}

// Every pattern is checked before the first one is sent.
Result<std::vector<Permission>> permissions_in(const AclArguments& arguments) {
    const std::optional<Operation> operation = operation_from(lower_case(arguments.operation));
    if (!operation) {
        return Status{ErrorCode::bad_request,
                      "'" + arguments.operation + "' is not an operation; choose read, write or manage"};
    }
    std::vector<Permission> permissions;
    const auto add_all = [&](ResourceKind resource, const std::vector<std::string>& patterns) {
        for (const std::string& pattern : patterns) {
            const Permission permission{*operation, resource, pattern};
            if (std::ranges::count(permissions, permission) == 0) permissions.push_back(permission);
        }
    };
    add_all(ResourceKind::topic, arguments.topics);
    add_all(ResourceKind::group, arguments.groups);
    add_all(ResourceKind::transaction, arguments.transactional_ids);
    if (permissions.empty()) {
        return Status{ErrorCode::bad_request, "give --topic PATTERN or --group PATTERN, or --transactional-id PATTERN"};
    }
    for (const Permission& permission : permissions) {
        if (const Status status = check_pattern(permission.pattern); !status.ok()) {
            return Status{status.code, "'" + permission.pattern + "' is not a pattern: " + status.message};
        }
    }
    return permissions;
}

// Permissions only add up, so removing one takes nothing away that a wider one grants too.
void warn_if_still_allowed(const UserInfo& user, const Permission& removed) {
    for (const Permission& other : user.permissions) {
        const bool has_operation = other.operation == removed.operation || other.operation == Operation::manage;
        if (has_operation && other.resource == removed.resource && pattern_matches(other.pattern, removed.pattern)) {
            complain("warning: " + user.name + " still has " + permission_words(other) + ", which includes " +
                     permission_words(removed));
        }
    }
}

int change_permissions(const Context& context, const AclArguments& arguments, bool allows) {
    const auto permissions = permissions_in(arguments);
    if (!permissions) return refuse_usage(permissions.status().message);
    Admin admin(context.connect_options(), context.timeout_ms);
    UserResponse all{.user = {}, .changed = false};
    int code = kDone;
    for (const Permission& permission : *permissions) {
        const std::string words = printable(arguments.user) + " " + permission_words(permission);
        const auto response = allows ? admin.add_permission(arguments.user, permission)
                                     : admin.remove_permission(arguments.user, permission);
        if (!response) {
            const std::string what = (allows ? "acl allow " : "acl remove ") + words;
            code = report_failure(context, what, response.status(), admin.last_node());
            return all.changed ? kLeftUndone : code;
        }
        all = {response->user, all.changed || response->changed};
        if (!allows && !response->changed) {
            // A mistyped pattern must not look like a revocation.
            complain("there is no permission " + words + " (any more); see `sedge acl list " +
                     shell_word(arguments.user) + "`");
            code = kRefused;
            continue;
        }
        const char* const outcome = !allows ? "removed: " : response->changed ? "allowed: " : "allowed already: ";
        if (!context.json && !print(outcome + words + "\n")) code = kLeftUndone;
    }
    if (!allows) {
        for (const Permission& permission : *permissions) warn_if_still_allowed(all.user, permission);
    }
    if (context.json && !print(json_of_changed_user(all))) return kLeftUndone;
    return code == kRefused && all.changed ? kLeftUndone : code;
}

}  // namespace

int acl_allow(const Context& context, const AclArguments& arguments) {
    return change_permissions(context, arguments, /*allows=*/true);
}

int acl_remove(const Context& context, const AclArguments& arguments) {
    return change_permissions(context, arguments, /*allows=*/false);
}

int acl_list(const Context& context, const AclArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto users = find_users(admin, arguments.user);
    if (!users) return report_failure(context, "acl list", users.status(), admin.last_node());
    if (context.json) return print(json_of_permissions(*users)) ? kDone : kLeftUndone;
    Table table({"USER", "OPERATION", "RESOURCE", "PATTERN"});
    for (const UserInfo& user : *users) {
        for (const auto& [operation, resource, pattern] : user.permissions) {
            table.row({user.name, std::string(to_string(operation)), std::string(to_string(resource)), pattern});
        }
    }
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
