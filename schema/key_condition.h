// The condition of a write to a key: compare-and-set (protocol/keys.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/ids.h"

namespace sedge {

// Names one value of a key. A log that has lost records may give their offsets to others, but in another epoch.
struct KeyVersion {
    Offset offset{};
    Epoch epoch{};  // 0: not known

    bool fits(const KeyVersion& other) const {
        return offset == other.offset && (epoch == other.epoch || epoch == Epoch{} || other.epoch == Epoch{});
    }
    bool operator==(const KeyVersion&) const = default;
};

// "OFFSET" or "OFFSET.EPOCH"
std::string to_string(const KeyVersion& version);
std::optional<KeyVersion> parse_key_version(std::string_view text);

// At most one of the first two is set.
struct KeyCondition {
    std::optional<Offset> if_offset{};  // the key has a value, and its record has this offset
    bool if_absent = false;             // the key has no value: it was never written, or was deleted
    Epoch if_epoch{};                   // with `if_offset`: and this epoch

    static KeyCondition if_version(const KeyVersion& version) { return {version.offset, false, version.epoch}; }

    bool empty() const { return !if_offset && !if_absent; }
    // `present`: the version of the key's value, if it has one.
    bool holds_for(const std::optional<KeyVersion>& present) const {
        return if_offset ? present && present->fits({*if_offset, if_epoch}) : !if_absent || !present;
    }
    bool operator==(const KeyCondition&) const = default;
};

}  // namespace sedge
