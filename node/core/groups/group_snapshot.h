// A snapshot repeats the state of all groups, one record at a time.
//
// Groups may change between its records. Together with the records of those changes, the snapshot replaces all earlier
// records of the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/core/groups/group_store.h"

namespace sedge::node {

struct GroupSnapshotCursor {
    // The idle time comes last, because each other record resets it.
    enum class Part : std::uint8_t { members, offsets, classic, idle, done };

    std::string group{};  // this one, or the next that exists
    Part part = Part::members;
    PartitionId next_offset{};
};

// Returns the next record and advances the cursor; nullopt at the end.
std::optional<GroupRecord> next_snapshot_record(const GroupStore& store, GroupSnapshotCursor& cursor);

}  // namespace sedge::node
