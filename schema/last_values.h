// The request for the last value of a key, and its response (protocol/keys.md). They are alternatives of RequestBody
// and ResponseBody. A conditional write is a ProduceRequest with `if_offset` or `if_absent`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/key_condition.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxLookupKeyBytes = 65'535;
}  // namespace limits

// "get_key": the key's last committed record, in whichever partition it is.
struct GetKeyRequest {
    std::string_view topic;
    ByteView key{};
    // Only this partition is searched. Nodes ask each other in this way.
    std::optional<PartitionIndex> partition{};
    std::uint64_t from_ms = 0;  // with `partition`: a search may pass over records with earlier timestamps
};

struct KeyOrigin {
    std::string mesh_id;
    std::string topic{};
    PartitionIndex partition{};
    Offset offset{};
    bool operator==(const KeyOrigin&) const = default;
};

struct KeyHeader {
    std::string name;
    std::optional<Buffer> value{};
    bool operator==(const KeyHeader&) const = default;
};

struct KeyRecord {
    PartitionIndex partition{};
    Offset offset{};
    std::uint64_t timestamp_ms = 0;
    Buffer key{};
    std::optional<Buffer> value{};  // absent: the key was deleted
    std::vector<KeyHeader> headers{};
    std::optional<KeyOrigin> origin{};  // where it was first stored, if a link has copied it
    Epoch epoch{};                      // from get_key; 0: not known

    KeyVersion version() const { return {offset, epoch}; }
    bool operator==(const KeyRecord&) const = default;
};

struct KeyPlace {
    PartitionIndex partition{};
    Offset offset{};
    bool operator==(const KeyPlace&) const = default;
};

struct GetKeyResponse {
    std::optional<KeyRecord> record{};
    // Of a compacted topic: each partition whose last record of the key has a value. There are several if the topic has
    // gained partitions since the key was first written.
    std::vector<KeyPlace> values{};
    std::uint32_t partitions = 0;  // of the topic
    // Keys lie where none of the topic's numbers of partitions puts them, so timestamps order a key's records.
    bool has_stray_keys = false;
};

}  // namespace sedge
