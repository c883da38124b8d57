#include "node/io/storage/segment/segment_rebuild.h"

#include "schema/record_batch.h"

namespace sedge::node {

RebuiltIndex rebuild_index(const File& file, const std::vector<ScannedValue>& values) {
    RebuiltIndex rebuilt;
    if (values.empty()) return rebuilt;
    EntryWalker walker(file, values.front().header.segment_nonce);
    for (const ScannedValue& value : values) {
        const bool whole = walker.walk(value, [&](const EntryHeader& entry, std::uint64_t at) {
            if (entry.type == EntryType::truncated) rebuilt.index.cut_off(entry.partition, entry.base_offset);
            if (entry.type == EntryType::log_made) rebuilt.index.cut_off(entry.partition, Offset{});
            if (entry.type != EntryType::batch) return true;
            const auto batch = parse_batch_header(walker.checked_part(entry, at).value_or(ByteView{}));
            if (batch.ok() && batch->base_offset == entry.base_offset) {
                rebuilt.index.add(entry.partition, *batch, at - kEntryHeaderBytes, entry.stored_bytes());
            } else {
                const Offset end = entry.base_offset + entry.records;
                rebuilt.index.cut_off(entry.partition, entry.base_offset);
                rebuilt.index.add_lost(entry.partition, entry.base_offset, end);
                rebuilt.lost.push_back({entry.partition, entry.base_offset, end});
            }
            return true;
        });
        rebuilt.is_whole = rebuilt.is_whole && whole;
    }
    rebuilt.was_refused = walker.was_refused();
    return rebuilt;
}

}  // namespace sedge::node
