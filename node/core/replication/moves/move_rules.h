// The decisions of a move (docs/design/moves.md), as pure functions of a topic's description and a partition's
// register.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/log/topic/placement.h"

namespace sedge::node {

// What a node is to a partition, as its leader sees it.
enum class Standing : std::uint8_t {
    replica,   // it follows and joins the ISR
    newcomer,  // likewise, but a move has added it, so its copy is throttled
    spare,     // a newcomer that a redirected move has left out: an outsider unless the leader's log is damaged
    outsider,  // it gets no records unless it is in the ISR, and does not join it
};

// `switched_at`: PartitionRegister::placement. If that is newer than the description, every node is an outsider.
Standing standing_of(const TopicDescription& topic, PartitionIndex partition, std::uint32_t switched_at,
                     std::string_view node);

// True if the node gets records and may join the ISR. A spare may have the last good copy of damaged records, and it
// can take over only from the ISR.
inline bool takes_part(Standing standing, bool is_leader_damaged) {
    return standing == Standing::spare ? is_leader_damaged : standing != Standing::outsider;
}

// The holders in the order in which they propose themselves as the leader: those of the target first.
std::vector<std::string> candidates_of(const TopicDescription& topic, PartitionIndex partition);

// What the leader knows of one holder of a moving partition.
struct HolderState {
    bool is_in_sync = false;
    bool is_available = false;  // it is alive and can store
};

// The nodes of the target that the switch still waits for; empty if it may happen. `holders` has the order of
// `move.holders`.
std::vector<std::string> awaited_nodes(const PartitionPlacement& move, const std::vector<HolderState>& holders,
                                       std::uint32_t min_insync);

}  // namespace sedge::node
