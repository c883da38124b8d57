// Visits the records of a read.
#pragma once

#include <optional>
#include <span>

#include "node/core/log/batch_walk.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::node {

struct WalkedRecord {
    Offset offset;
    const RecordView& record;
    const BatchHeader& batch;
    const std::optional<RecordOrigins>& origins;

    std::optional<RecordOrigin> origin() const { return origins ? std::optional(origins->at(offset)) : std::nullopt; }
};

// Calls visit(const WalkedRecord&) for each record of the verified batches that has a key and lies in [from, end).
// A leader has parsed every batch before it stored it, so none is malformed.
template <class Visit>
void for_each_keyed_record(std::span<const SharedBytes> frames, Offset from, Offset end, Visit&& visit) {
    for_each_batch(frames, [&](const BatchHeader& header, const SharedBytes& batch) {
        if (header.base_offset >= end) return false;
        if (header.records == 0 || header.end_offset() <= from) return true;
        const std::optional<RecordOrigins> origins = read_origins(header, batch.view());
        (void)for_each_record(batch.view(), [&](Offset offset, const RecordView& record) {
            if (offset >= from && offset < end && record.key) visit(WalkedRecord{offset, record, header, origins});
            return offset + 1 < end;
        });
        return true;
    });
}

}  // namespace sedge::node
