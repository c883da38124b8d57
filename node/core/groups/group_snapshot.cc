#include "node/core/groups/group_snapshot.h"

#include <utility>
#include <vector>

namespace sedge::node {
namespace {

constexpr std::size_t kSnapshotOffsetsPerRecord = 1'000;

// An empty buffer if no offset is left.
Buffer next_snapshot_offsets(const ConsumerGroup& group, std::size_t most_metadata_bytes, PartitionId& from) {
    std::vector<StoredOffset> offsets;
    PartitionCounts first_partitions;
    std::size_t metadata_bytes = 0;
    for (auto next = group.committed.lower_bound(from); next != group.committed.end(); ++next) {
        const auto& [id, position] = *next;
        offsets.push_back({id, position, group.metadata_of(id)});
        if (const auto noted = group.first_partitions.find(id.topic); noted != group.first_partitions.end())
            first_partitions.insert(*noted);
        from = {id.topic, PartitionIndex{id.partition.value + 1}};
        metadata_bytes += offsets.back().metadata.size();
        if (offsets.size() == kSnapshotOffsetsPerRecord || metadata_bytes > most_metadata_bytes) break;
    }
    return offsets.empty() ? Buffer() : encode_offsets_record(offsets, first_partitions);
}

// An empty buffer if the group has nothing in the cursor's part.
Buffer next_snapshot_part(const GroupStore& store, const ConsumerGroup& group, GroupSnapshotCursor& cursor) {
    using Part = GroupSnapshotCursor::Part;
    switch (cursor.part) {
        case Part::members:
            cursor.part = Part::offsets;
            return group.members.by_id.empty() ? Buffer() : encode_members_record(group.members);
        case Part::offsets: {
            Buffer value = next_snapshot_offsets(group, store.limits().record_bytes / 4, cursor.next_offset);
            if (!value.empty()) return value;
            cursor.part = Part::classic;
            // Kafka's consumers return under their old ids, so the epochs must go on rising after the last has left.
            const bool has_had_members =
                group.members.by_id.empty() && (group.members.epoch != 0 || !group.patterns.empty());
            return has_had_members ? encode_members_record(group.members, group.patterns) : Buffer();
        }
        case Part::classic:
            cursor.part = Part::idle;
            return group.classic == ClassicGroup{} ? Buffer() : encode_classic_record(group.classic);
        case Part::idle:
        case Part::done: break;
    }
    cursor.part = Part::done;
    return group.idle_ms == 0 ? Buffer() : encode_idle_record(group.idle_ms);
}

}  // namespace

std::optional<GroupRecord> next_snapshot_record(const GroupStore& store, GroupSnapshotCursor& cursor) {
    for (auto each = store.groups().lower_bound(cursor.group); each != store.groups().end(); ++each) {
        const auto& [name, group] = *each;
        if (name != cursor.group) cursor = {name};
        while (cursor.part != GroupSnapshotCursor::Part::done)
            if (Buffer value = next_snapshot_part(store, group, cursor); !value.empty())
                return GroupRecord{name, std::move(value)};
    }
    return std::nullopt;
}

}  // namespace sedge::node
