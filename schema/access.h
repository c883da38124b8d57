// Users, their credentials, quotas and permissions, as nodes and clients exchange them (PROTOCOL.md, "Users").
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge {

// A CURVE public key as raw bytes. Files and requests hold it as 40 characters of Z85.
using PublicKey = std::array<std::uint8_t, 32>;

// The holder of a node's --admin-key. No user may have this name.
inline constexpr std::string_view kAdminName = "admin";
// The holder of the permissions that every user has. It is listed among the users, but nobody can sign in as it.
inline constexpr std::string_view kEveryUser = "*";
// As a whole level of a permission's key filter: the name of the user who has signed in.
inline constexpr std::string_view kUserPlaceholder = "{user}";

// `manage` includes the other two. `read` and `write` are independent of each other.
enum class Operation : std::uint8_t { read, write, manage };
enum class ResourceKind : std::uint8_t { topic, group, transaction };

struct Permission {
    Operation operation = Operation::read;
    ResourceKind resource = ResourceKind::topic;
    std::string pattern;  // a name, or a prefix followed by '*'
    std::string key{};    // to read or write a topic: a key filter (record_filter.h); empty: every record
    auto operator<=>(const Permission&) const = default;
};

// What one user may use at each node. 0 means no limit.
struct Quota {
    std::uint64_t connections = 0;
    std::uint64_t bytes_in = 0;   // per second
    std::uint64_t bytes_out = 0;  // per second
    bool operator==(const Quota&) const = default;
};

// A change of a Quota. An absent limit keeps its value.
struct QuotaChange {
    std::optional<std::uint64_t> connections{};
    std::optional<std::uint64_t> bytes_in{};
    std::optional<std::uint64_t> bytes_out{};
};

// `mosquitto` is a password that was imported from Mosquitto's hash, which takes the place of SCRAM's salted password:
// PBKDF2 with SHA-512, or with 0 iterations one SHA-512 of the password and the salt. No SCRAM exchange uses it.
enum class ScramMechanism : std::uint8_t { sha256, sha512, mosquitto };

// What a server stores of a password, as RFC 5802 defines it. The client derives it, so no node sees the password.
struct ScramVerifier {
    ScramMechanism mechanism = ScramMechanism::sha256;
    std::uint32_t iterations = 0;
    Buffer salt{};
    Buffer stored_key{};
    Buffer server_key{};
    bool operator==(const ScramVerifier&) const = default;
};

// A user as responses show it.
struct UserInfo {
    std::string name;
    std::string public_key{};  // Z85; empty if the user has no key
    bool has_password = false;
    Quota quota{};
    std::vector<Permission> permissions{};
    std::vector<ScramVerifier> password{};  // only for list_users with `with_passwords`
    bool has_old_credential = false;        // see AlterUserRequest::keeps_old
    bool operator==(const UserInfo&) const = default;
};

// The names on the wire and on the command line: "read", "topic", "SCRAM-SHA-256".
std::string_view to_string(Operation operation);
std::string_view to_string(ResourceKind resource);
std::string_view to_string(ScramMechanism mechanism);
std::optional<Operation> operation_from(std::string_view name);
std::optional<ResourceKind> resource_kind_from(std::string_view name);
std::optional<ScramMechanism> scram_mechanism_from(std::string_view name);

// Each of these returns bad_request, with the rule that the argument breaks.
Status check_user_name(std::string_view name);
Status check_pattern(std::string_view pattern);
// Its pattern, and its key filter if it has one.
Status check_permission(const Permission& permission);
// At most one verifier for each mechanism, each with a salt, a number of iterations and keys of legal sizes.
Status check_password(const std::vector<ScramVerifier>& verifiers);

inline bool pattern_matches(std::string_view pattern, std::string_view name) {
    if (!pattern.ends_with('*')) return name == pattern;
    return name.starts_with(pattern.substr(0, pattern.size() - 1));
}

}  // namespace sedge
