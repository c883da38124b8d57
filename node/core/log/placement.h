// Which nodes keep the replicas of which partition. A topic names its nodes once, in a ring; partition i's replicas are `replicas`
// neighbours from place i on, the first one being the preferred leader. So leaders and data spread evenly, and a thousand partitions take no
// more to describe than one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/base/member.h"

namespace sedge::node {

// The names of the nodes that keep a partition, the preferred leader first. Nodes are named, not identified: the same name with an empty
// disk takes up the place of the one that was lost. Empty: the node that stores the description keeps it alone.
std::vector<std::string> replicas_of(const TopicDescription& topic, PartitionIndex partition);
bool keeps(const TopicDescription& topic, PartitionIndex partition, std::string_view node);

// What a node has to do for the topics that are there.
struct NodeLoad {
    std::size_t replicas = 0;
    std::size_t leaders = 0;  // of these it prefers to lead
};
// By the nodes' names, as views into the catalogue. Looked up, never iterated.
using NodeLoads = std::unordered_map<std::string_view, NodeLoad>;
NodeLoads loads_of(const Catalogue& catalogue);

// The ring of a new topic: living nodes that hold data, those with the least to do first, and last those that cannot store. Where there are as
// many racks (label "rack") as replicas, no partition has two replicas in one; a small rack's nodes may then come several times, unless that made
// a ring of more than 256. A node without that label is a rack of its own; one labelled "witness" holds no data.
std::vector<std::string> choose_ring(const std::vector<Member>& members, std::size_t replicas, const NodeLoads& loads);

}  // namespace sedge::node
