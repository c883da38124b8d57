#include "node/io/storage/segment/segment_databases.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <string_view>

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kDatabasesFormat = 2;
constexpr std::size_t kIndexKeyBytes = 28;
constexpr std::size_t kIndexValueBytes = 24;
// LMDB holds a transaction's pages in memory: these runs take about 1 MB.
constexpr std::uint64_t kRunsPerCommit = 16'384;

// For the size estimate. They include LMDB's node headers, branch pages and partly filled pages.
constexpr std::uint64_t kStoredBytesPerRun = 66;
constexpr std::uint64_t kStoredBytesPerLog = 32;
constexpr std::uint64_t kStoredBytesPerLostRange = 20;
constexpr std::uint64_t kStoredBytesPerCopy = 48;
constexpr std::uint64_t kStoredBytesPerTopic = 64;
constexpr std::uint64_t kFixedPages = 32;

Status put_run(const PartitionId& partition, const BatchRun& run, LmdbFile& file) {
    std::array<std::byte, kIndexKeyBytes> key{};
    std::memcpy(key.data(), partition.topic.bytes.data(), partition.topic.bytes.size());
    store_be(key, 16, partition.partition.value);
    store_be(key, 20, run.base.value);
    const LmdbFile::Place place = file.place_of(run.position);
    std::array<std::byte, kIndexValueBytes> value{};
    store_be(value, 0, run.end.value);
    store_be(value, 8, place.sequence);
    store_be(value, 16, static_cast<std::uint32_t>(place.offset));  // an LMDB value is smaller than 4 GB
    store_be(value, 20, static_cast<std::uint32_t>(run.bytes));
    return file.put(key, value);
}

Status write_index(const SegmentIndexBuilder& index, LmdbFile& file) {
    Status status = file.create_database("index");
    std::uint64_t runs = 0;
    index.for_each_run([&](const PartitionId& partition, const BatchRun& run) {
        if (status.ok()) status = put_run(partition, run, file);
        if (status.ok() && ++runs % kRunsPerCommit == 0) status = file.commit();
    });
    return status;
}

bool has_copy(const TopicTable::Log& log) { return log.copy_end > Offset{}; }
bool has_front(const TopicTable::Log& log) { return log.front_end > Offset{}; }

Buffer encode_table_topic(const TopicId& id, const TopicTable::Topic& topic) {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    const auto copies = static_cast<std::uint32_t>(std::ranges::count_if(topic.logs, has_copy) +
                                                   std::ranges::count_if(topic.logs, has_front));
    writer.map(copies == 0 ? 2 : 3);
    writer.str("id");
    writer.bin(std::as_bytes(std::span(id.bytes)));
    writer.str("partitions");
    writer.array(static_cast<std::uint32_t>(topic.logs.size()));
    for (const TopicTable::Log& log : topic.logs) {
        writer.array(4);
        for (const Offset offset : {log.start, log.end, log.high_watermark}) writer.uint(offset.value);
        writer.array(static_cast<std::uint32_t>(log.lost.size()));
        for (const auto& [from, to] : log.lost) {
            writer.array(2);
            writer.uint(from.value);
            writer.uint(to.value);
        }
    }
    if (copies == 0) return bytes;
    writer.str("compacted");
    writer.array(copies);
    for (std::size_t i = 0; i < topic.logs.size(); ++i) {
        const TopicTable::Log& log = topic.logs[i];
        for (const auto& [copy, end] : {std::pair(log.front, log.front_end), std::pair(log.copy, log.copy_end)}) {
            if (end == Offset{}) continue;
            writer.array(3);
            writer.uint(i);
            writer.bin(std::as_bytes(std::span(copy.bytes)));
            writer.uint(end.value);
        }
    }
    return bytes;
}

using SortedEntries = std::map<std::string_view, Buffer>;

Status write_sorted(const char* database, const SortedEntries& entries, LmdbFile& file) {
    Status status = file.create_database(database);
    for (const auto& [key, value] : entries) {
        if (status.ok()) status = file.put(as_bytes(key), value);
    }
    return status;
}

SortedEntries topic_entries(const TopicTable& table) {
    SortedEntries entries;
    for (const auto& [id, topic] : table.topics()) entries[topic.name] = encode_table_topic(id, topic);
    return entries;
}

SortedEntries meta_entries(const SegmentDatabases& databases) {
    SortedEntries entries;
    MsgpackWriter(entries["format"]).uint(kDatabasesFormat);
    MsgpackWriter(entries["node_id"]).uint(databases.node_id);
    MsgpackWriter(entries["segment_id"]).uint(databases.record.id);
    MsgpackWriter(entries["first_sequence"]).uint(databases.record.first_sequence);
    MsgpackWriter(entries["last_sequence"]).uint(databases.record.last_sequence);
    return entries;
}

}  // namespace

std::uint64_t database_bytes(const SegmentDatabases& databases) {
    std::uint64_t bytes = kFixedPages * lmdb_page_bytes() + databases.index.runs() * kStoredBytesPerRun;
    for (const auto& [id, topic] : databases.topics.topics()) {
        std::uint64_t entry_bytes = kStoredBytesPerTopic + topic.name.size();
        for (const TopicTable::Log& log : topic.logs) {
            entry_bytes += kStoredBytesPerLog + log.lost.size() * kStoredBytesPerLostRange;
            if (has_copy(log)) entry_bytes += kStoredBytesPerCopy;
            if (has_front(log)) entry_bytes += kStoredBytesPerCopy;
        }
        bytes += 2 * entry_bytes;  // a large entry may leave half of its pages unused
    }
    return bytes;
}

Status write_databases(const SegmentDatabases& databases, LmdbFile& file) {
    Status status = write_index(databases.index, file);
    if (status.ok()) status = write_sorted("topics", topic_entries(databases.topics), file);
    if (status.ok()) status = write_sorted("meta", meta_entries(databases), file);
    return status.ok() ? file.commit() : status;
}

}  // namespace sedge::node
