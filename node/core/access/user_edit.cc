#include "node/core/access/user_edit.h"

#include <algorithm>

#include "node/core/access/user_directory.h"
#include "schema/limits.h"
#include "schema/support/format.h"
#include "schema/z85.h"

namespace sedge::node {
namespace {

Status not_for_every_user() {
    return {ErrorCode::bad_request, "'*' stands for every user, and has only permissions and quotas"};
}

Result<UserEdit> begin_edit(UserEdit::Kind kind, std::string_view user) {
    if (user == kEveryUser) {
        const bool is_about_permissions =
            kind == UserEdit::Kind::add_permission || kind == UserEdit::Kind::remove_permission;
        if (is_about_permissions || kind == UserEdit::Kind::remove || kind == UserEdit::Kind::alter)
            return UserEdit{kind, std::string(user)};
        return not_for_every_user();
    }
    if (Status status = check_user_name(user); !status.ok()) return status;
    if (user == kAdminName) {
        return Status{
            ErrorCode::bad_request,
            "'admin' is the holder of the nodes' --admin-key, may do everything, and is not stored as a user"};
    }
    if (user == kAnonymousName || user == kNodePrincipalName) {
        return Status{ErrorCode::bad_request, "the user name '" + std::string(user) + "' is reserved; choose another"};
    }
    return UserEdit{kind, std::string(user)};
}

Result<UserEdit> edit_of_fields(UserEdit::Kind kind, const auto& request) {
    Result<UserEdit> edit = begin_edit(kind, request.user);
    if (!edit.ok()) return edit;
    if (request.user == kEveryUser && (request.public_key || request.password)) return not_for_every_user();
    edit->sets_key = request.public_key.has_value();
    if (request.public_key && !request.public_key->empty()) {
        edit->key = key_from_z85(*request.public_key);
        // The text is not repeated, because it may be a secret that was pasted by mistake.
        if (!edit->key) return Status{ErrorCode::bad_request, "a public key is 40 characters of Z85"};
    }
    if (request.password) {
        if (Status status = check_password(*request.password); !status.ok()) return status;
    }
    edit->password = request.password;
    edit->quota = request.quota;
    return edit;
}

Result<UserEdit> edit_of_permission(UserEdit::Kind kind, const auto& request) {
    Result<UserEdit> edit = begin_edit(kind, request.user);
    if (!edit.ok()) return edit;
    edit->permission = {request.operation, request.resource, std::string(request.pattern), std::string(request.key)};
    if (Status status = check_permission(edit->permission); !status.ok()) return status;
    if (request.resource == ResourceKind::topic && request.pattern == kGroupsTopic) {
        return Status{ErrorCode::bad_request, "only the admin may use the topic '" + std::string(kGroupsTopic) +
                                                  "'; a member of a group needs a permission on the group (--group)"};
    }
    return edit;
}

User with_fields(User user, const UserEdit& edit, std::uint64_t new_credential) {
    const bool keeps_old = edit.keeps_old == true, had_old_key = user.old_key.has_value();
    const bool changes_key = edit.sets_key && edit.key != user.key;
    if (changes_key || edit.keeps_old == false)
        user.old_key = changes_key && keeps_old && edit.key ? user.key : std::nullopt;
    if (changes_key) user.key = edit.key;
    // A new credential ends the user's connections, so it is drawn whenever a key ceases to be valid.
    if (had_old_key ? changes_key || !user.old_key : changes_key && !user.old_key)
        user.credential = user.key ? new_credential : 0;
    if (edit.keeps_old == false) user.old_password.clear();
    if (edit.password && *edit.password != user.password) {
        user.old_password = keeps_old && !edit.password->empty() ? user.password : std::vector<ScramVerifier>();
        user.password = *edit.password;
    }
    user.quota = {edit.quota.connections.value_or(user.quota.connections),
                  edit.quota.bytes_in.value_or(user.quota.bytes_in),
                  edit.quota.bytes_out.value_or(user.quota.bytes_out)};
    return user;
}

// A repeated request finds the user that it has added, and succeeds.
Result<std::optional<User>> added_user(const UserEdit& edit, const std::optional<User>& current,
                                       std::uint64_t new_credential) {
    User added = with_fields({}, edit, new_credential);
    added.permissions = edit.permissions;
    added.id = std::max(new_credential, kLowestUserId);
    if (!current) return std::optional(std::move(added));
    if (added.key == current->key && added.password == current->password && added.quota == current->quota) {
        return current;
    }
    return Status{ErrorCode::user_exists, "there is a user '" + edit.user +
                                              "' already; `sedge user alter` changes its key, password or quotas"};
}

Result<std::optional<User>> with_permission(User user, const UserEdit& edit) {
    const auto place = std::ranges::lower_bound(user.permissions, edit.permission);
    if (place != user.permissions.end() && *place == edit.permission) return std::optional(std::move(user));
    if (user.permissions.size() >= limits::kMaxPermissionsPerUser) {
        return Status{
            ErrorCode::invalid_config,
            formatted("a user has at most {} permissions; replace some of them by a prefix, such as 'plant.*'",
                      limits::kMaxPermissionsPerUser)};
    }
    user.permissions.insert(place, edit.permission);
    return std::optional(std::move(user));
}

}  // namespace

Result<UserEdit> user_edit_of(const AddUserRequest& request) { return edit_of_fields(UserEdit::Kind::add, request); }

Result<UserEdit> user_edit_of(const AlterUserRequest& request) {
    Result<UserEdit> edit = edit_of_fields(UserEdit::Kind::alter, request);
    if (edit.ok()) edit->keeps_old = request.keeps_old;
    return edit;
}

Result<UserEdit> user_edit_of(const RemoveUserRequest& request) {
    return begin_edit(UserEdit::Kind::remove, request.user);
}

Result<UserEdit> user_edit_of(const RevokeUserRequest& request) {
    const bool is_admin = request.user == kAdminName;
    Result<UserEdit> edit = is_admin ? UserEdit{UserEdit::Kind::revoke, std::string(kAdminName)}
                                     : begin_edit(UserEdit::Kind::revoke, request.user);
    if (!edit.ok()) return edit;
    if (request.certificates_only && request.until_ms == 0)
        return Status{ErrorCode::bad_request, "field 'until_ms' is missing"};
    edit->revokes_until_ms = request.until_ms;
    edit->is_restored = request.certificates_only;
    if (is_admin || request.certificates_only) return edit;
    edit->sets_key = true;
    edit->password.emplace();
    return edit;
}

Result<UserEdit> user_edit_of(const AddPermissionRequest& request) {
    return edit_of_permission(UserEdit::Kind::add_permission, request);
}

Result<UserEdit> user_edit_of(const RemovePermissionRequest& request) {
    return edit_of_permission(UserEdit::Kind::remove_permission, request);
}

Result<std::optional<User>> apply_edit(const UserEdit& edit, const std::optional<User>& current,
                                       std::uint64_t new_credential) {
    if (edit.kind == UserEdit::Kind::add) return added_user(edit, current, new_credential);
    if (!current && edit.user == kEveryUser && edit.kind == UserEdit::Kind::add_permission)
        return with_permission({}, edit);
    if (!current && edit.user == kEveryUser && edit.kind == UserEdit::Kind::remove_permission) return current;
    if (edit.user == kEveryUser && edit.kind == UserEdit::Kind::alter) {
        User everyone = with_fields(current.value_or(User()), edit, 0);
        return everyone == User() ? std::nullopt : std::optional(std::move(everyone));
    }
    if (!current) return unknown_user(edit.user);
    if (edit.kind == UserEdit::Kind::remove) return std::optional<User>();
    if (edit.kind == UserEdit::Kind::alter || edit.kind == UserEdit::Kind::revoke)
        return std::optional(with_fields(*current, edit, new_credential));
    if (edit.kind == UserEdit::Kind::add_permission) return with_permission(*current, edit);
    User user = *current;
    std::erase(user.permissions, edit.permission);
    if (edit.user == kEveryUser && user == User()) return std::optional<User>();
    return std::optional(std::move(user));
}

Status removed_invitee(std::string_view user, const PublicKey& key) {
    const std::string name(user);
    return {ErrorCode::not_authorized, "the hub has removed the user '" + name +
                                           "'; to admit this link again, run there `sedge user add " + name +
                                           " --public-key='" + to_z85(key) + "'`, and give it its permissions"};
}

Status unknown_user(std::string_view name) {
    return {ErrorCode::unknown_user, "there is no user '" + std::string(excerpt(name)) + "'"};
}

}  // namespace sedge::node
