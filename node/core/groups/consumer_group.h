// Who is in a consumer group and which partitions each member owns; and the rule by which they are shared out.
//
// Invariant: no partition is two members'. It counts as a member's until that one has said that it acted on being told otherwise, or is gone.
// So the rule only ever gives away what is free, and takes the rest back first. The members do the same in Kafka's KIP-848.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.h"

namespace sedge::node {

struct GroupMember {
    using Partitions = std::map<PartitionId, std::uint64_t>;  // with the epoch in which it was given each

    std::uint64_t epoch = 0;            // of what it is to be told
    std::uint32_t session_ms = 0;       // it is gone once it has said nothing for so long
    std::vector<std::string> topics;    // that it reads
    Partitions assigned;                // its own
    Partitions letting_go;              // were, until it has acted on `epoch`

    // Has the member owned the partition ever since it acted on `asked_epoch`? If not, the commit is from before the partition was another
    // member's.
    bool may_commit(const PartitionId& partition, std::uint64_t asked_epoch) const {
        for (const Partitions* held : {&assigned, &letting_go})
            if (const auto found = held->find(partition); found != held->end()) return found->second <= asked_epoch;
        return false;
    }
    bool operator==(const GroupMember&) const = default;
};

struct GroupMembers {
    std::uint64_t epoch = 0;            // the highest of any member since there are some
    std::map<std::string, GroupMember, std::less<>> by_id;

    bool operator==(const GroupMembers&) const = default;
};

using PartitionCounts = std::map<TopicId, std::uint32_t>;

struct ConsumerGroup {
    GroupMembers members;
    std::map<PartitionId, ReadPosition> committed;
    // How many partitions each topic had when the group began to read it. All records of a partition that was added
    // later are new to the group, so it starts there at offset 0, even if its members would start at the end.
    PartitionCounts first_partitions;

    bool has_commits_in(TopicId topic) const {
        const auto first = committed.lower_bound(PartitionId{topic, PartitionIndex{0}});
        return first != committed.end() && first->first.topic == topic;
    }
    // nullopt: the member chooses where to start.
    std::optional<ReadPosition> resume_position(const PartitionId& partition) const {
        if (const auto found = committed.find(partition); found != committed.end()) return found->second;
        const auto first = first_partitions.find(partition.topic);
        const bool is_added = first != first_partitions.end() && partition.partition.value >= first->second;
        return is_added ? std::optional(ReadPosition{}) : std::nullopt;
    }
};

struct TopicPartitions {
    TopicId topic;
    std::uint32_t partitions = 0;
};
// nullopt: there is no such topic.
using FindPartitions = std::function<std::optional<TopicPartitions>(std::string_view topic)>;

// Goes as far towards an even share for everybody as can be gone at once; who owns a partition keeps it if that is fair. Members whose partitions
// change get a new epoch. To be called again whenever a member has let go of something.
void share_out(GroupMembers& members, const FindPartitions& find);

}  // namespace sedge::node
