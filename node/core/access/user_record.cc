#include "node/core/access/user_record.h"

#include <algorithm>
#include <cstring>

#include "node/core/consensus/register_codec.h"
#include "schema/codec/user_messages.h"
#include "schema/limits.h"
#include "schema/z85.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kUserFormat = 1;
constexpr std::uint32_t kRecordElements = 4, kUserElements = 5, kPermissionElements = 3, kClaimElements = 3;
constexpr std::uint32_t kOldCredentialElements = 2;  // behind those of the record

// The permissions are by far the largest part of a record.
constexpr std::size_t kMaxStoredPermissionBytes = limits::kMaxTopicNameBytes + limits::kMaxPermissionKeyBytes + 64;
static_assert(limits::kMaxPermissionsPerUser * kMaxStoredPermissionBytes < register_limits::kMaxValueBytes);

void write_stored_key(MsgpackWriter& writer, const std::optional<PublicKey>& key) {
    key ? writer.bin(std::as_bytes(std::span(*key))) : writer.nil();
}

void write_stored_user(MsgpackWriter& writer, const User& user) {
    const bool has_id = user.id != kUnnumberedUser;
    writer.array(kUserElements + (has_id ? 1 : 0));
    write_stored_key(writer, user.key);
    writer.uint(user.credential);
    codec::write_value(writer, user.password);
    codec::write_value(writer, user.quota);
    writer.array(static_cast<std::uint32_t>(user.permissions.size()));
    for (const Permission& permission : user.permissions) {
        writer.array(kPermissionElements + (permission.key.empty() ? 0 : 1));
        writer.str(to_string(permission.operation));
        writer.str(to_string(permission.resource));
        writer.str(permission.pattern);
        if (!permission.key.empty()) writer.str(permission.key);
    }
    if (has_id) writer.uint(user.id);
}

bool read_stored_key(MsgpackReader& reader, std::optional<PublicKey>& out) {
    if (reader.nil()) return true;
    const auto bytes = reader.bin();
    if (!bytes || bytes->size() != sizeof(PublicKey)) return false;
    std::memcpy(out.emplace().data(), bytes->data(), bytes->size());
    return true;
}

bool read_stored_permissions(MsgpackReader& reader, std::vector<Permission>& out) {
    std::uint32_t count = 0;
    if (!reader.read_array(count) || count > limits::kMaxPermissionsPerUser) return false;
    for (std::uint32_t i = 0; i < count; ++i) {
        const std::uint32_t size = reader.array().value_or(0);
        if (size != kPermissionElements && size != kPermissionElements + 1) return false;
        const auto operation = operation_from(reader.str().value_or(""));
        const auto resource = resource_kind_from(reader.str().value_or(""));
        const auto pattern = reader.str();
        std::string_view key;
        if (size != kPermissionElements && (!reader.read_str(key) || key.empty())) return false;
        if (!operation || !resource || !pattern) return false;
        out.push_back({*operation, *resource, std::string(*pattern), std::string(key)});
        if (!check_permission(out.back()).ok()) return false;
    }
    return std::ranges::adjacent_find(out, std::greater_equal<>()) == out.end();
}

// `elements` are those behind the permissions.
bool read_stored_id(MsgpackReader& reader, std::uint32_t elements, UserId& out) {
    return elements == 0 || (reader.read_uint(out) && out >= kLowestUserId && reader.skip(elements - 1));
}

bool read_stored_user(MsgpackReader& reader, User& out) {
    std::uint32_t size = 0;
    return reader.read_array(size) && size >= kUserElements && read_stored_key(reader, out.key) &&
           reader.read_uint(out.credential) && out.key.has_value() == (out.credential != 0) &&
           codec::read_value(reader, out.password) && check_password(out.password).ok() &&
           codec::read_value(reader, out.quota) && read_stored_permissions(reader, out.permissions) &&
           read_stored_id(reader, size - kUserElements, out.id);
}

// `elements` are those behind the user.
bool read_old_credential(MsgpackReader& reader, std::uint32_t elements, std::optional<User>& out) {
    if (!out || elements < kOldCredentialElements) return reader.skip(elements);
    return read_stored_key(reader, out->old_key) && (out->key || !out->old_key) &&
           codec::read_value(reader, out->old_password) && check_password(out->old_password).ok() &&
           reader.skip(elements - kOldCredentialElements);
}

}  // namespace

RegisterKey user_register(std::string_view name) { return RegisterKey(kUserRegisterPrefix).append(name); }

RegisterKey key_claim_register(const PublicKey& key) { return RegisterKey(kKeyClaimPrefix).append(to_z85(key)); }

std::optional<std::string_view> user_of_register(std::string_view key) {
    if (!key.starts_with(kUserRegisterPrefix)) return std::nullopt;
    key.remove_prefix(kUserRegisterPrefix.size());
    return key == kEveryUser || check_user_name(key).ok() ? std::optional(key) : std::nullopt;
}

RegisterValue encode_user_record(const UserRecord& record) {
    RegisterValue value;
    MsgpackWriter writer(value);
    const bool has_old = record.user && record.user->has_old_credential();
    writer.array(kRecordElements + (has_old ? kOldCredentialElements : 0));
    writer.uint(kUserFormat);
    writer.uint(record.revision);
    writer.uint(record.change_id);
    record.user ? write_stored_user(writer, *record.user) : writer.nil();
    if (!has_old) return value;
    write_stored_key(writer, record.user->old_key);
    codec::write_value(writer, record.user->old_password);
    return value;
}

std::optional<UserRecord> decode_user_record(ByteView bytes) {
    MsgpackReader reader(bytes);
    UserRecord record;
    std::uint32_t size = 0;
    const bool is_valid = reader.read_array(size) && size >= kRecordElements && reader.uint() == kUserFormat &&
                          reader.read_uint(record.revision) && reader.read_uint(record.change_id) &&
                          (reader.nil() || read_stored_user(reader, record.user.emplace())) &&
                          read_old_credential(reader, size - kRecordElements, record.user);
    if (!is_valid) return std::nullopt;
    return record;
}

RegisterValue encode_key_claim(const KeyClaim& claim) {
    RegisterValue value;
    MsgpackWriter writer(value);
    writer.array(kClaimElements);
    writer.uint(kUserFormat);
    writer.str(claim.user);
    writer.uint(claim.change_id);
    return value;
}

std::optional<KeyClaim> decode_key_claim(ByteView bytes) {
    MsgpackReader reader(bytes);
    std::uint32_t size = 0;
    std::string_view user;
    std::uint64_t change_id = 0;
    const bool is_valid = reader.read_array(size) && size >= kClaimElements && reader.uint() == kUserFormat &&
                          reader.read_str(user) && check_user_name(user).ok() && reader.read_uint(change_id) &&
                          reader.skip(size - kClaimElements);
    if (!is_valid) return std::nullopt;
    return KeyClaim{std::string(user), change_id};
}

UserInfo describe_user(std::string_view name, const User& user) {
    return {std::string(name),        user.key ? to_z85(*user.key) : "",
            !user.password.empty(),   user.quota,
            user.permissions,         {},
            user.has_old_credential()};
}

}  // namespace sedge::node
