// The groups as list_groups and describe_group show them.
#pragma once

#include "node/core/groups/group_store.h"

namespace sedge::node {

ListGroupsResponse list_groups(const GroupStore& store);
// A group that has committed an offset in a topic, or whose pattern matches it, needs all of that topic's other
// partitions.
SlowestGroupsResponse slowest_groups(const GroupStore& store, TopicPartitions topic,
                                     const std::vector<std::string_view>& expected);
DescribeGroupResponse describe_group(const GroupStore& store, const ConsumerGroup& group);
DescribeMembersResponse describe_members(const GroupStore& store, const GroupMembers& members);
// The member must exist.
ConsumerHeartbeatResponse consumer_assignment(const GroupStore& store, std::string_view group, std::string_view member);
// Corrects a refusal that advises to stop the group's members, since a static member stays after it has stopped.
Status explain_static_members(const ConsumerGroup& group, Status refusal);

}  // namespace sedge::node
