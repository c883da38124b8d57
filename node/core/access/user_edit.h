// A validated request to change one user, and its effect on that user as a pure function.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/core/access/user_record.h"
#include "schema/request.h"

namespace sedge::node {

struct UserEdit {
    enum class Kind : std::uint8_t { add, alter, remove, add_permission, remove_permission, revoke };

    Kind kind = Kind::add;
    std::string user{};
    // Of add and alter. An absent field is left as it is.
    bool sets_key = false;
    std::optional<PublicKey> key{};
    std::optional<std::vector<ScramVerifier>> password{};
    QuotaChange quota{};
    std::vector<Permission> permissions{};  // of add; sorted
    // Of an add by invitation: a user that was removed after this revision of its register stays removed.
    std::uint64_t invited_at_revision = UINT64_MAX;
    // Of add_permission and remove_permission.
    Permission permission{};
    // Of revoke, and of remove in a mesh with client certificates: until when they are void. 0: they stay.
    std::uint64_t revokes_until_ms = 0;
    bool is_restored = false;         // the time counts as it is
    bool corrects_future = false;     // see revoke_until()
    std::optional<bool> keeps_old{};  // of alter

    // A revocation of the admin's certificates, or a restored one.
    bool leaves_user_alone() const { return kind == Kind::revoke && !sets_key; }
};

// Each returns bad_request if a field of the request is malformed.
Result<UserEdit> user_edit_of(const AddUserRequest& request);
Result<UserEdit> user_edit_of(const AlterUserRequest& request);
Result<UserEdit> user_edit_of(const RemoveUserRequest& request);
Result<UserEdit> user_edit_of(const RevokeUserRequest& request);
Result<UserEdit> user_edit_of(const AddPermissionRequest& request);
Result<UserEdit> user_edit_of(const RemovePermissionRequest& request);

// The user after the edit, where nullopt means that there is none. A new key gets `new_credential`, and so does a
// new user as its id.
Result<std::optional<User>> apply_edit(const UserEdit& edit, const std::optional<User>& current,
                                       std::uint64_t new_credential);

Status removed_invitee(std::string_view user, const PublicKey& key);
Status unknown_user(std::string_view name);

}  // namespace sedge::node
