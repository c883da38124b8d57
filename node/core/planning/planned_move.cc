#include "node/core/planning/planned_move.h"

#include <algorithm>

#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_defaults.h"
#include "schema/limits.h"

namespace sedge::node {
namespace {

bool has_partition_of(const PlannedMove& move, const TopicDescription& topic) {
    return topic.id == move.partition.topic && move.partition.partition.value < topic.partitions;
}

}  // namespace

PlannedMove move_in(const Layout& layout, std::size_t partition, const TopicDescription& topic, std::uint64_t rate) {
    const Layout::Part& part = layout.partitions()[partition];
    PlannedMove move{part.id, topic.name, placement_version(topic, part.id.partition),
                     source_of(topic, part.id.partition), layout.names_of(part.replicas)};
    for (const std::string& node : move.to) {
        if (std::ranges::count(move.from, node) == 0) move.bytes += part.bytes;
    }
    move.rate = rate;
    return move;
}

std::vector<PlannedMove> moves_to(const Layout& layout, const Catalogue& catalogue, std::uint64_t rate) {
    std::vector<PlannedMove> moves;
    for (const std::size_t partition : layout.changed()) {
        const Topic& topic = *catalogue.find(layout.partitions()[partition].id.topic);
        moves.push_back(move_in(layout, partition, topic.description, rate));
    }
    return moves;
}

void apply_move(const PlannedMove& move, TopicDescription& topic) {
    const PartitionIndex index = move.partition.partition;
    if (!has_partition_of(move, topic) || placement_version(topic, index) != move.version) return;
    if (move.resizes_topic && !has_automatic_replicas(topic)) return;  // an operator has chosen a number meanwhile
    if (move.abandons) {
        abandon_partition(topic, index, move.to);
    } else if (!begin_move(topic, index, move.to, move.rate)) {
        return;
    }
    if (move.resizes_topic) set_replicas(topic, static_cast<std::uint32_t>(move.to.size()));
}

bool is_applied(const PlannedMove& move, const TopicDescription& topic) {
    return has_partition_of(move, topic) && target_of(topic, move.partition.partition) == move.to;
}

MovesResponse describe_moves(const std::vector<PlannedMove>& moves, bool is_dry_run) {
    MovesResponse response{{}, moves.size()};
    for (const PlannedMove& move : moves) {
        response.bytes_total += move.bytes;
        if (response.moves.size() == limits::kMaxListedMoves) continue;
        response.moves.push_back({move.topic, move.partition.partition, move.from, move.to,
                                  is_dry_run ? "planned" : "waiting", 0, move.bytes,
                                  move.abandons ? "its records are given up" : ""});
    }
    return response;
}

}  // namespace sedge::node
