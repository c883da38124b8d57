// What fetches show of a partition's log besides its records. A watch needs it; internal to libsedge.
#pragma once

#include <optional>

#include "schema/ids.h"

namespace sedge {

// As of one response.
struct LogBounds {
    Offset position{};  // the reader's, behind the records of that response
    Offset start{};
    Offset stable_end{};
    Offset end{};
    Offset tombstone_horizon{};
    bool operator==(const LogBounds&) const = default;
};

struct LogNews {
    PartitionIndex partition{};
    std::optional<LogBounds> bounds{};  // absent if they have not changed
    bool has_lost_last_read = false;    // the record before the reader's position is damaged or lost by now

    bool empty() const { return !bounds && !has_lost_last_read; }
};

}  // namespace sedge
