// Which lane the next records for a follower take.
//
// Invariant: everything that a cursor has in flight is on one lane. The lanes are separate connections, so a chunk on
// one could overtake a chunk on the other, and the follower would see a gap.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/log/replica_role.h"

namespace sedge::node {

// A change of lanes pauses the follower for a round trip. A follower that hovers at the edge of the leader's cache
// would pay that again and again, so it does not pause for this long after a read from the disk.
inline constexpr std::uint64_t kKeepPeerLaneMs = 1'000;

// The lane of a chunk that cannot wait, such as a heartbeat.
inline Lane current_lane(const FollowerCursor& cursor) { return cursor.in_flight.empty() ? Lane::peer : cursor.lane; }

// The lane for records from memory, or nullopt if they wait until the other lane has drained. `is_live`: the follower
// is in the ISR, and its session is open.
inline std::optional<Lane> lane_for_records(const FollowerCursor& cursor, bool is_live, std::uint64_t now_ms) {
    // The response to Follow takes the peer lane, and the follower drops records that come before it.
    const Lane wanted = is_live && cursor.has_answered ? Lane::stream : Lane::peer;
    if (cursor.in_flight.empty() || cursor.lane == wanted) return wanted;
    if (cursor.lane == Lane::peer && now_ms < cursor.keeps_lane_until_ms) return Lane::peer;
    return std::nullopt;
}

}  // namespace sedge::node
