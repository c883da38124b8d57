// The register that stores all invitations of a mesh (docs/design/storage.md), and its changes as pure functions.
//
// An enrolment first takes a use, as a claim, and then adds its user. A retry finds its claim. Once the user is known
// the claim is settled, and a user that is removed afterwards cannot come back with it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/keys/key_hash.h"
#include "schema/invitations.h"

namespace sedge::node {

inline constexpr std::string_view kInvitationsKey = "invitations";

struct OpenClaim {
    std::string user;
    std::uint32_t mark = 0;      // a hash of the name and the key, under the invitation's salt
    std::uint64_t revision = 0;  // of the user's register before the claim
    bool operator==(const OpenClaim&) const = default;
};

struct StoredInvitation {
    InvitationInfo info;
    std::uint64_t credential = 0;  // see Principal
    KeyHash salt{};
    std::vector<OpenClaim> open{};
    std::vector<std::uint32_t> settled{};  // the marks
    bool operator==(const StoredInvitation&) const = default;
};

using InvitationList = std::vector<StoredInvitation>;  // by name

Buffer encode_invitations(const InvitationList& list);
// No bytes at all are no invitations. nullopt if they are malformed.
std::optional<InvitationList> decode_invitations(ByteView bytes);

// The salt and the settled claims, as a backup holds them. Empty if no claim is settled.
Buffer export_claims(const StoredInvitation& invitation);
// False if the bytes are malformed.
bool import_claims(ByteView bytes, StoredInvitation& invitation);

// Each changes the list only if it succeeds. Expired invitations give way to a new one that needs their capacity.
Status add_invitation(InvitationList& list, const StoredInvitation& added, std::uint64_t wall_ms);
// Returns the claim's revision, which is `revision` unless the name had a claim.
Result<std::uint64_t> claim_invitation(InvitationList& list, std::uint64_t credential, std::string_view user,
                                       const PublicKey& key, std::uint64_t revision, std::uint64_t wall_ms);
// `key`: of the user that has got the name, if that is known.
void settle_claim(InvitationList& list, std::string_view user, const std::optional<PublicKey>& key);

Status deleted_invitation();

}  // namespace sedge::node
