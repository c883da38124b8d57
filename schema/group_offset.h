// A position that a group commits, with or without a transaction.
#pragma once

#include <string_view>

#include "schema/ids.h"

namespace sedge {

// A place in a partition: the next record to read.
struct GroupOffset {
    std::string_view topic;
    PartitionIndex partition;
    Offset offset;
    Epoch last_epoch{};           // as in ReadPosition
    std::string_view metadata{};  // the application's own text; it comes back with the offset
};

struct NamedPartition {
    std::string_view topic;
    PartitionIndex partition{};
    auto operator<=>(const NamedPartition&) const = default;
};

}  // namespace sedge
