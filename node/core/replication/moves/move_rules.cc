#include "node/core/replication/moves/move_rules.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace sedge::node {

Standing standing_of(const TopicDescription& topic, PartitionIndex partition, std::uint32_t switched_at,
                     std::string_view node) {
    if (placement_version(topic, partition) < switched_at || !keeps(topic, partition, node)) return Standing::outsider;
    const PartitionPlacement* move = move_of(topic, partition);
    if (move == nullptr) return Standing::replica;
    const bool was_replica =
        std::cmp_less(std::ranges::find(move->holders, node) - move->holders.begin(), move->before);
    if (std::ranges::count(move->target, node) > 0) return was_replica ? Standing::replica : Standing::newcomer;
    if (switched_at >= move->version) return Standing::outsider;
    return was_replica ? Standing::replica : Standing::spare;
}

std::vector<std::string> candidates_of(const TopicDescription& topic, PartitionIndex partition) {
    std::vector<std::string> nodes = target_of(topic, partition);
    if (const PartitionPlacement* move = move_of(topic, partition)) {
        for (const std::string& name : move->holders)
            if (std::ranges::count(move->target, name) == 0) nodes.push_back(name);
    }
    return nodes;
}

// Every node of the target must be in sync. The one exception is a former replica that is down, and only while the
// switch leaves as many copies in sync as there are now, on the old nodes or on the added ones.
std::vector<std::string> awaited_nodes(const PartitionPlacement& move, const std::vector<HolderState>& holders,
                                       std::uint32_t min_insync) {
    assert(holders.size() == move.holders.size());
    std::size_t old_copies = 0, added_copies = 0, target_copies = 0;
    std::vector<std::string> awaited, excused;
    for (std::size_t i = 0; i < holders.size(); ++i) {
        const bool was_replica = i < move.before;
        if (holders[i].is_in_sync) ++(was_replica ? old_copies : added_copies);
        if (std::ranges::count(move.target, move.holders[i]) == 0) continue;
        if (holders[i].is_in_sync)
            ++target_copies;
        else
            (was_replica && !holders[i].is_available ? excused : awaited).push_back(move.holders[i]);
    }
    const std::size_t for_writes = std::min<std::size_t>(min_insync, old_copies + added_copies);
    const std::size_t needed = std::max({old_copies, added_copies, for_writes, std::size_t{1}});
    return awaited.empty() && target_copies < needed ? excused : awaited;
}

}  // namespace sedge::node
