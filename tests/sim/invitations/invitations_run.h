// One seed of a hub with one invitation. Sites enrol through its faults, some under the same name, while the admin
// removes users and deletes the invitation. No use too many may be made, and nobody who was removed may come back.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

// Each changes what the nodes tell each other about the invitation.
enum class InvitationBug : std::uint8_t { none, forget_uses, forget_enrolled };

struct InvitationBugName {
    InvitationBug bug;
    std::string_view name;
};
std::span<const InvitationBugName> invitation_bugs();

MeshResult run_invitations(std::uint64_t seed, InvitationBug bug, bool is_verbose);
std::span<const std::string_view> invitation_marks();

}  // namespace sedge::sim
