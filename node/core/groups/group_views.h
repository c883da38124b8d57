// The groups as list_groups and describe_group show them.
#pragma once

#include "node/core/groups/group_store.h"

namespace sedge::node {

ListGroupsResponse list_groups(const GroupStore& store);
DescribeGroupResponse describe_group(const GroupStore& store, const ConsumerGroup& group);
DescribeMembersResponse describe_members(const GroupStore& store, const GroupMembers& members);
// The member must exist.
ConsumerHeartbeatResponse consumer_assignment(const GroupStore& store, std::string_view group, std::string_view member);

}  // namespace sedge::node
