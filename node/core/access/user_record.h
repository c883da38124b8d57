// The registers that store users (docs/design/storage.md): one for each user name, and one for each key that a user has
// had. The mesh forgets those of removed users and old keys; see user_forgetting.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/consensus/register_messages.h"
#include "schema/access.h"
#include "schema/user_id.h"

namespace sedge::node {

inline constexpr std::string_view kKeyClaimPrefix = "user_key/";

struct User {
    std::optional<PublicKey> key{};
    std::uint64_t credential = 0;  // see Principal; 0 without a key
    std::vector<ScramVerifier> password{};
    Quota quota{};
    std::vector<Permission> permissions{};  // sorted, without duplicates
    UserId id = kUnnumberedUser;
    // Valid beside the present ones, with the same `credential` and login; see AlterUserRequest::keeps_old.
    std::optional<PublicKey> old_key{};
    std::vector<ScramVerifier> old_password{};

    bool has_old_credential() const { return old_key || !old_password.empty(); }
    bool operator==(const User&) const = default;
};

// The value of a user's register. The default value stands for a register that was never written.
struct UserRecord {
    std::uint64_t revision = 0;   // counts the writes since the register was empty
    std::uint64_t change_id = 0;  // random, so that a proposer recognises its own write
    std::optional<User> user{};   // absent: removed, or never added
    bool operator==(const UserRecord&) const = default;
};

// The value of a key's register: the only user that may have this key. See UserProposer.
struct KeyClaim {
    std::string user;
    std::uint64_t change_id = 0;
    bool operator==(const KeyClaim&) const = default;
};

RegisterKey user_register(std::string_view name);
RegisterKey key_claim_register(const PublicKey& key);
// The name in the key of a user's register; nullopt for any other register.
std::optional<std::string_view> user_of_register(std::string_view key);

RegisterValue encode_user_record(const UserRecord& record);
RegisterValue encode_key_claim(const KeyClaim& claim);
// nullopt if the bytes are empty or malformed. Elements that a later version appends are skipped.
std::optional<UserRecord> decode_user_record(ByteView bytes);
std::optional<KeyClaim> decode_key_claim(ByteView bytes);

UserInfo describe_user(std::string_view name, const User& user);

}  // namespace sedge::node
