// One step of a plan, and how it becomes an edit of the topic's register.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/planning/layout.h"
#include "schema/operations.h"

namespace sedge::node {

struct PlannedMove {
    PartitionId partition;
    std::string topic;
    std::uint32_t version = 0;  // of the partition's placement that the plan was made for
    std::vector<std::string> from;
    std::vector<std::string> to;
    std::uint64_t bytes = 0;  // over all new replicas
    std::uint64_t rate = 0;
    bool abandons = false;       // the partition begins empty on `to`
    bool resizes_topic = false;  // the topic is to have as many replicas as `to`
};

// The move from the partition's placement in `topic` to the replicas that it has in the layout.
PlannedMove move_in(const Layout& layout, std::size_t partition, const TopicDescription& topic, std::uint64_t rate);
// The moves that lead to the layout, by topic and partition.
std::vector<PlannedMove> moves_to(const Layout& layout, const Catalogue& catalogue, std::uint64_t rate);

// Does nothing if the partition's placement has changed since the plan. Two nodes may therefore plan at the same time:
// for each partition one of them wins.
void apply_move(const PlannedMove& move, TopicDescription& topic);
// True if the partition has the move's target, whoever began the move.
bool is_applied(const PlannedMove& move, const TopicDescription& topic);

MovesResponse describe_moves(const std::vector<PlannedMove>& moves, bool is_dry_run);

}  // namespace sedge::node
