// What the groups' topic holds: a record for each change of a group, with the group's name as its key. The newest of a kind counts. Newer versions may
// add elements to the end of each array: nodes are upgraded one after the other.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "node/core/groups/consumer_group.h"
#include "schema/bytes.h"

namespace sedge::node {

using ConsumerGroups = std::map<std::string, ConsumerGroup, std::less<>>;

// Replaces all that was known of the members.
inline constexpr std::size_t kMaxKeptPatterns = 8;
// `patterns`: of a group that has no members.
Buffer encode_members_record(const GroupMembers& members, const std::set<std::string>& patterns = {});
// The record's size once its epochs have grown.
std::size_t largest_members_record(GroupMembers members);
struct StoredOffset {
    PartitionId partition;
    ReadPosition position;
    std::string_view metadata{};
};
// Each replaces what was committed of its partition, and each count the group's `first_partitions` of its topic.
Buffer encode_offsets_record(std::span<const StoredOffset> offsets, const PartitionCounts& first_partitions = {});
Buffer encode_group_deleted();
Buffer encode_offsets_deleted(const std::set<PartitionId>& partitions);
Buffer encode_classic_record(const ClassicGroup& group);
// Has the same effect on `before` as the record of `after`, but holds only the members that differ.
Buffer encode_classic_change(const ClassicGroup& before, const ClassicGroup& after);
Buffer encode_idle_record(std::uint64_t idle_ms);

// Does to `groups` what the record says. A native group that has neither members nor offsets is not there. False: the value is no such record, and
// nothing has changed.
bool apply_group_record(ConsumerGroups& groups, std::string_view group, ByteView value);

}  // namespace sedge::node
