// The condition of a write to a key: compare-and-set (protocol/keys.md).
#pragma once

#include <optional>

#include "schema/ids.h"

namespace sedge {

// At most one of the two is set.
struct KeyCondition {
    std::optional<Offset> if_offset{};  // the key has a value, and its record has this offset
    bool if_absent = false;             // the key has no value: it was never written, or was deleted

    bool empty() const { return !if_offset && !if_absent; }
    // `present`: the offset of the key's value, if it has one.
    bool holds_for(std::optional<Offset> present) const { return empty() || present == if_offset; }
    bool operator==(const KeyCondition&) const = default;
};

}  // namespace sedge
