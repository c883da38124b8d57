#include "schema/keys/key_writes.h"

#include <algorithm>
#include <string>

#include "schema/topics/partitioner.h"

namespace sedge {

Result<KeyWrite> plan_key_write(ByteView key, const KeyCondition& condition, const GetKeyResponse& found) {
    KeyWrite write{partition_of_key(key, std::max(found.partitions, 1U)), condition};
    std::optional<Offset> own;
    for (const KeyPlace& each : found.values) {
        if (each.partition == write.partition) {
            own = each.offset;
        } else {
            write.former.push_back(each.partition);
            write.min_offset = std::max(write.min_offset, each.offset + 1);
        }
    }
    if (!found.record || found.record->partition == write.partition) return write;
    const std::optional<Offset> present = found.record->value ? std::optional(found.record->offset) : std::nullopt;
    if (!condition.holds_for(present ? std::optional(found.record->version()) : std::nullopt))
        return failed_condition(present);
    if (!condition.empty()) write.condition = {own, !own};
    write.min_offset = std::max(write.min_offset, found.record->offset + 1);
    write.least_timestamp_ms = found.record->timestamp_ms;
    return write;
}

Status failed_condition(std::optional<Offset> present) {
    const std::string state =
        present ? "the key's value is at offset " + std::to_string(present->value) : "the key has no value";
    return {ErrorCode::condition_failed, "the condition does not hold: " + state + "; nothing was stored"};
}

Status unfinished_delete(const Status& error) {
    return {ErrorCode::unconfirmed,
            "the key is deleted, but an older value in a former partition would return after "
            "compaction; repeat the delete without a condition. The cause: " +
                error.message};
}

}  // namespace sedge
