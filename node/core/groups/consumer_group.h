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

struct ConsumerGroup {
    GroupMembers members;
    std::map<PartitionId, ReadPosition> committed;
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
