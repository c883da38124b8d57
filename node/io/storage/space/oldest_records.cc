#include "node/io/storage/space/oldest_records.h"

#include <algorithm>
#include <map>

#include "node/core/topics/internal_topics.h"

namespace sedge::node {
namespace {

// The end of the partition's log, or 0 if none of its records may be dropped.
Offset droppable_end(const TopicTable& topics, const PartitionId& partition) {
    const auto topic = topics.topics().find(partition.topic);
    if (topic == topics.topics().end() || is_internal_topic(topic->second.name)) return {};
    const auto& logs = topic->second.logs;
    return partition.partition.value < logs.size() ? logs[partition.partition.value].end : Offset{};
}

}  // namespace

std::vector<LogPrefix> oldest_records(const Manifest& manifest, const JournalCatalogue& catalogue,
                                      const TopicTable& topics, std::uint64_t wanted_bytes) {
    std::map<PartitionId, Offset> ends;
    std::uint64_t freed_bytes = 0;
    for (auto record = manifest.segments.begin(); record != manifest.segments.end() && freed_bytes < wanted_bytes;
         ++record) {
        const JournalCatalogue::Living living = catalogue.living_in(record->id);
        bool has_droppable = false;
        for (const ReleaseRecords& each : living.records) {
            // The segment may also hold records that were truncated since.
            const Offset end = std::min(living.index->find(each.partition)->end, droppable_end(topics, each.partition));
            if (end <= each.below) continue;
            ends[each.partition] = end;
            has_droppable = true;
        }
        if (has_droppable) freed_bytes += living.segment->file_bytes;
    }
    std::vector<LogPrefix> oldest;
    oldest.reserve(ends.size());
    for (const auto& [partition, end] : ends) oldest.push_back({partition, end});
    return oldest;
}

}  // namespace sedge::node
