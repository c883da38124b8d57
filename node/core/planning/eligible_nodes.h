// Which nodes may take new replicas.
#pragma once

#include <string_view>
#include <vector>

#include "node/core/membership/membership.h"
#include "schema/status.h"

namespace sedge::node {

// False for a witness.
bool stores_records(const Member& member);

// Rejects a node that is unknown, not alive, a witness, retiring, or whose disk is full or stalled.
Status check_eligible(const Membership& membership, std::string_view node);
// The members that pass check_eligible(), sorted by id.
std::vector<Member> eligible_members(const Membership& membership);
// All members but the retiring ones. This is the list for choose_ring(), which uses full nodes if it must.
std::vector<Member> staying_members(const Membership& membership);

// How many of the expected nodes are neither members nor removed, as in the moments after a bootstrap.
std::size_t missing_nodes(const Membership& membership, std::size_t expected);

// The error for a name that no member has. It lists the members.
Status unknown_node(const Membership& membership, std::string_view node);

}  // namespace sedge::node
