// The mesh's list of losses, and the requests about it and about readers (protocol/losses.md). They need protocol
// version 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/group_offset.h"
#include "schema/ids.h"

namespace sedge {

namespace limits {
// Further losses add to one entry for each kind.
inline constexpr std::size_t kMaxLosses = 32;
inline constexpr std::size_t kMaxAcknowledgedAtOnce = 1'000;
inline constexpr std::size_t kMaxPositionsAtOnce = 256;
inline constexpr std::size_t kMaxExpectedGroups = 128;
// The links of one site whose positions a source keeps.
inline constexpr std::size_t kMaxPullsPerSite = 8;
}  // namespace limits

// Records that Sedge has acknowledged or taken from a socket, and that a known reader will never get.
struct Loss {
    std::string kind{};  // as in health
    std::string subject{};
    std::string topic{};        // empty: not known, or several
    std::string reader{};       // for a person, such as "group 'billing'"; empty: all readers
    std::string reason{};       // one word for programs. Repeats with the same five texts add to one entry.
    std::string message{};      // for a person: the last cause, and what would help
    std::uint64_t records = 0;  // offsets, strictly
    bool is_uncounted = false;  // an unknown number is lost beside `records`
    std::uint64_t first_ms = 0, last_ms = 0;  // wall clock, when it was found
    std::uint64_t id = 0;                     // 0 until the mesh has stored it
    bool operator==(const Loss&) const = default;
};

// "list_losses"
struct ListLossesRequest {};

// "acknowledge_losses": takes entries off the list. One that is gone already is no error.
struct AcknowledgeLossesRequest {
    std::vector<std::uint64_t> ids{};
    bool all = false;
};

struct LossesResponse {
    std::vector<Loss> losses{};  // those that are left, oldest first
    std::uint64_t total = 0;     // records since the list began; an uncounted loss counts as one
    std::uint64_t acknowledged = 0;
};

// A source keeps the position of a link that pulls from it as the group PREFIX + SITE + "/" + LINK.
inline constexpr std::string_view kPullGroupPrefix = "link/";

// "note_positions": a link that pulls needs no record below these offsets any more.
struct NotePositionsRequest {
    std::string_view mesh_id;  // the link's own
    std::string_view link;
    std::vector<GroupOffset> offsets{};
};

// "find_slowest_groups": for each partition of the topic, the group that has read least.
struct FindSlowestGroupsRequest {
    std::string_view topic;
    std::vector<std::string_view> expected{};  // these count even without a committed offset
};

struct SlowestGroup {
    PartitionIndex partition{};
    std::string group{};
    Offset offset{};
};

struct SlowestGroupsResponse {
    std::vector<SlowestGroup> partitions{};  // empty if no group reads the topic
};

}  // namespace sedge
