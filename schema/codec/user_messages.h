// The requests about users and permissions, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kUserApis{
    api<AddUserRequest, UserResponse>("add_user"),
    api<AlterUserRequest, UserResponse>("alter_user"),
    api<RemoveUserRequest, RemoveUserResponse>("remove_user"),
    api<ListUsersRequest, ListUsersResponse>("list_users").read_only(),
    api<AddPermissionRequest, UserResponse>("add_permission").guarded_as("add_key_permission"),
    api<RemovePermissionRequest, UserResponse>("remove_permission").guarded_as("remove_key_permission"),
    api<RevokeUserRequest, RevocationsResponse>("revoke_user").since(2),
    api<ListRevocationsRequest, RevocationsResponse>("list_revocations").since(2).read_only(),
};

// The mesh's registers and backups hold the next four in this form, too.
template <>
inline constexpr auto kFields<Quota> =
    Table{always("connections", &Quota::connections), always("bytes_in", &Quota::bytes_in),
          always("bytes_out", &Quota::bytes_out)};

template <>
inline constexpr auto kFields<ScramVerifier> =
    Table{required("mechanism", &ScramVerifier::mechanism), always("iterations", &ScramVerifier::iterations),
          always("salt", &ScramVerifier::salt), always("stored_key", &ScramVerifier::stored_key),
          always("server_key", &ScramVerifier::server_key)};

template <>
inline constexpr auto kFields<Permission> =
    Table{required("operation", &Permission::operation), required("resource", &Permission::resource),
          always("pattern", &Permission::pattern), optional("key", &Permission::key)};

inline void write_public_key(MsgpackWriter& writer, const UserInfo& user) {
    user.public_key.empty() ? writer.nil() : writer.str(user.public_key);
}
inline bool read_public_key(FieldReader& reader, UserInfo& user) {
    return reader.read_value("public_key", user.public_key);
}

// The permissions with a key have a list of their own. A program that knows no keys would take them for more.
template <bool kWithKey>
void write_permissions(MsgpackWriter& writer, const UserInfo& user) {
    std::vector<Permission> chosen = user.permissions;
    std::erase_if(chosen, [](const Permission& each) { return each.key.empty() == kWithKey; });
    write_value(writer, chosen);
}
template <bool kWithKey>
bool read_permissions(FieldReader& reader, UserInfo& user) {
    std::vector<Permission> more;
    if (!reader.read_value(kWithKey ? "key_permissions" : "permissions", more)) return false;
    user.permissions.insert(kWithKey ? user.permissions.end() : user.permissions.begin(), more.begin(), more.end());
    return true;
}
inline bool has_key_permissions(const UserInfo& user) {
    return std::ranges::any_of(user.permissions, [](const Permission& each) { return !each.key.empty(); });
}

template <>
inline constexpr auto kFields<UserInfo> = Table{
    optional("password", &UserInfo::password),
    optional("has_old_credential", &UserInfo::has_old_credential),
    always("name", &UserInfo::name),
    ComputedField<UserInfo>{"public_key", write_public_key, read_public_key},
    always("has_password", &UserInfo::has_password),
    always("quota", &UserInfo::quota),
    ComputedField<UserInfo>{"permissions", write_permissions<false>, read_permissions<false>},
    ComputedField<UserInfo>{"key_permissions", write_permissions<true>, read_permissions<true>, has_key_permissions}};

template <>
inline constexpr auto kFields<QuotaChange> =
    Table{optional("connections", &QuotaChange::connections), optional("bytes_in", &QuotaChange::bytes_in),
          optional("bytes_out", &QuotaChange::bytes_out)};

// More than there are mechanisms, so that check_password() can name the mistake of a repeated one.
inline constexpr std::size_t kMaxVerifiersRead = 8;
template <class Request>
inline constexpr auto kUserChangeFields = Table{
    required("user", &Request::user), optional("public_key", &Request::public_key),
    optional("password", &Request::password)
        .must_be(R"(an array of maps with mechanism ("SCRAM-SHA-256" or "SCRAM-SHA-512"), )"
                 "iterations, salt, stored_key and server_key",
                 has_at_most<kMaxVerifiersRead>),
    always("quota", &Request::quota).must_be("a map of connections, bytes_in and bytes_out to integers, 0 or more")};
template <>
inline constexpr auto kFields<AddUserRequest> = kUserChangeFields<AddUserRequest>;
template <>
inline constexpr auto kFields<AlterUserRequest> = kUserChangeFields<AlterUserRequest>.apply(
    [](const auto&... fields) { return Table{fields..., optional("keeps_old", &AlterUserRequest::keeps_old)}; });

template <>
inline constexpr auto kFields<UserResponse> =
    Table{always("user", &UserResponse::user), always("changed", &UserResponse::changed)};

template <>
inline constexpr auto kFields<RemoveUserRequest> = Table{required("user", &RemoveUserRequest::user)};

template <>
inline constexpr auto kFields<ListUsersRequest> =
    Table{optional("with_passwords", &ListUsersRequest::with_passwords), optional("user", &ListUsersRequest::user),
          optional("after", &ListUsersRequest::after), optional("effective", &ListUsersRequest::effective),
          optional("with_ids", &ListUsersRequest::with_ids)};

template <>
inline constexpr auto kFields<ListUsersResponse> =
    Table{optional("more", &ListUsersResponse::more), always("users", &ListUsersResponse::users),
          optional("ids", &ListUsersResponse::ids)};

template <>
inline constexpr auto kFields<AddPermissionRequest> =
    Table{required("user", &AddPermissionRequest::user), required("operation", &AddPermissionRequest::operation),
          required("resource", &AddPermissionRequest::resource), required("pattern", &AddPermissionRequest::pattern),
          optional("key", &AddPermissionRequest::key)};

template <>
inline constexpr auto kFields<RemovePermissionRequest> =
    Table{required("user", &RemovePermissionRequest::user), required("operation", &RemovePermissionRequest::operation),
          required("resource", &RemovePermissionRequest::resource),
          required("pattern", &RemovePermissionRequest::pattern), optional("key", &RemovePermissionRequest::key)};

template <>
inline constexpr auto kFields<RevokeUserRequest> =
    Table{required("user", &RevokeUserRequest::user), optional("until_ms", &RevokeUserRequest::until_ms),
          optional("certificates_only", &RevokeUserRequest::certificates_only)};

template <>
inline constexpr auto kFields<ListRevocationsRequest> = Table{optional("after", &ListRevocationsRequest::after)};

template <>
inline constexpr auto kFields<Revocation> =
    Table{required("user", &Revocation::user), required("until_ms", &Revocation::until_ms)};

template <>
inline constexpr auto kFields<RevocationsResponse> =
    Table{required("revocations", &RevocationsResponse::revocations), optional("more", &RevocationsResponse::more)};

}  // namespace sedge::codec
