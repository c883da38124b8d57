// The groups as list_groups and describe_group show them.
#pragma once

#include "node/core/groups/group_store.h"

namespace sedge::node {

ListGroupsResponse list_groups(const GroupStore& store);
DescribeGroupResponse describe_group(const GroupStore& store, const ConsumerGroup& group);

}  // namespace sedge::node
