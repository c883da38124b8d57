// Invitations, with which sites become users of a hub (protocol version 2, protocol/invitations.md).
//
// An invitation is a key pair. The mesh stores its public half, and lets a client with that key send only `enrol`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxInvitations = 32;  // of one mesh
inline constexpr std::size_t kMaxInvitationPermissions = 16;
inline constexpr std::uint32_t kMaxInvitationUses = 5'000;  // of all invitations together
}  // namespace limits

struct InvitationInfo {
    std::string name;
    std::string public_key{};  // Z85
    std::uint32_t uses = 0;
    std::uint32_t used = 0;
    std::uint64_t expires_ms = 0;           // by the hub's wall clock
    std::vector<Permission> permissions{};  // with kUserPlaceholder for the new user's name
    Buffer claims{};                        // for a backup: which sites have enrolled, in the mesh's own encoding
    Quota quota{};                          // of each new user
    bool operator==(const InvitationInfo&) const = default;
};

// "create_invitation". Repeating it with the same key changes nothing.
struct CreateInvitationRequest {
    std::string_view name;
    std::string_view public_key{};
    std::uint32_t uses = 1;
    std::uint64_t lifetime_ms = 0;
    std::vector<Permission> permissions{};
    Buffer claims{};  // for a restore: these sites cannot enrol again
    Quota quota{};
};

// "delete_invitation". The users that it has made stay.
struct DeleteInvitationRequest {
    std::string_view name;
};

// "list_invitations"
struct ListInvitationsRequest {};

// To these three.
struct InvitationsResponse {
    std::vector<InvitationInfo> invitations{};  // all, by name
    bool changed = false;
    std::uint64_t now_ms = 0;  // the node's wall clock
};

// "enrol": adds a user with this key and the invitation's permissions. Repeating it uses the invitation once.
struct EnrolRequest {
    std::string_view user;
    std::string_view public_key{};
};

}  // namespace sedge
