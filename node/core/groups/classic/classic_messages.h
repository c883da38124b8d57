// Converts between the messages of classic groups and their state.
#pragma once

#include <cstddef>
#include <string_view>

#include "node/core/groups/classic/classic_group.h"
#include "schema/classic_groups.h"

namespace sedge::node {

inline constexpr std::size_t kMaxClassicProtocols = 32;   // of one member
inline constexpr std::size_t kMaxClassicNameBytes = 249;  // a protocol, its type; a longer client id is cut off

// The checks that do not depend on the group.
Status check_join_fields(const JoinGroupRequest& request);
ClassicMember classic_member_of(const JoinGroupRequest& request);

// `member` must be in the group.
JoinGroupResponse join_response_of(const ClassicGroup& group, std::string_view member);
SyncGroupResponse sync_response_of(const ClassicGroup& group, std::string_view member);

}  // namespace sedge::node
