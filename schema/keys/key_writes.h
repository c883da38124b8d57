// Where a put or a delete of a key goes, for libsedge and the HTTP API alike.
//
// The leader of the key's partition checks a condition. If the topic has gained partitions, the key's value may still
// lie in a former one, where nobody writes it any more. The writer then checks the condition against that value itself.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "schema/key_condition.h"
#include "schema/last_values.h"
#include "schema/status.h"

namespace sedge {

struct KeyWrite {
    std::optional<PartitionIndex> partition{};  // the key's own
    KeyCondition condition{};                   // for that partition's leader
    std::uint64_t least_timestamp_ms = 0;       // with which the write replaces the key's value in a former partition
    Offset min_offset{};  // above those of former partitions, so that no revision of the key comes twice
    std::vector<PartitionIndex> former{};  // a delete must reach these too, or their values would return
};

// `found` is the response to a get of the key. condition_failed if the condition fails already.
Result<KeyWrite> plan_key_write(ByteView key, const KeyCondition& condition, const GetKeyResponse& found);

// A user who may only write, or a key that is far back in a long log, still gets a write without a condition.
inline bool can_write_without_lookup(ErrorCode failed_get, const KeyCondition& condition) {
    return failed_get == ErrorCode::search_incomplete || (failed_get == ErrorCode::not_authorized && condition.empty());
}

// `present`: the offset of the key's value, if it has one.
Status failed_condition(std::optional<Offset> present);
// A delete has reached the key's own partition, and has met this error at a former one.
Status unfinished_delete(const Status& error);

}  // namespace sedge
