#include "node/core/log/origins/origin_table.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "node/core/base/peer_codec_parts.h"
#include "schema/limits.h"
#include "schema/msgpack.h"

namespace sedge::node {
namespace {

using OriginPosition = OriginTable::Position;

constexpr std::uint32_t kOriginNameFields = 4, kOriginPositionFields = 5;

std::ptrdiff_t count_positions_below(const std::vector<OriginPosition>& positions, Offset end) {
    return std::ranges::lower_bound(positions, end, {}, &OriginPosition::batch_offset) - positions.begin();
}

// Of the settled positions only the newest is needed.
std::ptrdiff_t count_obsolete_positions(const std::vector<OriginPosition>& positions, Offset settled) {
    return std::max<std::ptrdiff_t>(count_positions_below(positions, settled) - 1, 0);
}

void drop_obsolete_positions(std::vector<OriginPosition>& positions, Offset settled) {
    positions.erase(positions.begin(), positions.begin() + count_obsolete_positions(positions, settled));
}

void drop_positions_from(std::vector<OriginPosition>& positions, Offset from) {
    positions.erase(positions.begin() + count_positions_below(positions, from), positions.end());
}

bool read_origin_u32(MsgpackReader& reader, std::uint32_t& out) {
    const auto value = reader.uint();
    out = static_cast<std::uint32_t>(value.value_or(0));
    return value && *value <= UINT32_MAX;
}

bool read_origin_key(MsgpackReader& reader, TopicId& topic_id, PartitionIndex& partition) {
    const auto id = reader.bin();
    if (!id || id->size() != topic_id.bytes.size()) return false;
    std::ranges::copy(*id, std::as_writable_bytes(std::span(topic_id.bytes)).begin());
    return read_origin_u32(reader, partition.value);
}

bool read_origin_positions(MsgpackReader& reader, std::uint32_t count, std::vector<OriginPosition>& positions) {
    for (std::uint32_t i = 0; i < count; ++i) {
        OriginPosition each;
        const bool is_read = reader.array() == kOriginPositionFields && reader.read_uint(each.cursor.next.value) &&
                             read_origin_u32(reader, each.cursor.last_epoch.value) &&
                             reader.read_uint(each.cursor.missed) && reader.read_uint(each.batch_offset.value) &&
                             reader.read_uint(each.gap_ms);
        if (!is_read || (i > 0 && each.batch_offset <= positions.back().batch_offset)) return false;
        positions.push_back(each);
    }
    return true;
}

}  // namespace

std::size_t OriginTable::stored_bytes(std::string_view mesh_id, std::string_view topic) {
    constexpr std::size_t kBytesBesideNames = 80;
    return kBytesBesideNames + mesh_id.size() + topic.size();
}

const OriginTable::Position* OriginTable::find(const CursorStep& step) const {
    const auto found = origins_.find({std::string(step.mesh_id), step.topic_id, step.partition});
    return found == origins_.end() ? nullptr : &found->second.positions.back();
}

OriginTable::Origin& OriginTable::find_or_add(const Key& key, const std::string& topic) {
    const auto [origin, is_new] = origins_.try_emplace(key);
    if (is_new) {
        origin->second.topic = topic;
        bytes_ += stored_bytes(std::get<std::string>(key), topic);
    }
    return origin->second;
}

OriginTable OriginTable::change_by(const CursorStep& step, Offset batch_offset, std::uint64_t time_ms) const {
    const Position* before = find(step);
    // Compaction may have removed the batch that had the gap, so the previous position counts too.
    const std::uint64_t missed_before = before == nullptr ? step.from.missed : before->cursor.missed;
    const std::uint64_t gap_ms = step.to.missed > missed_before ? time_ms : before == nullptr ? 0 : before->gap_ms;
    OriginTable change;
    change.find_or_add({std::string(step.mesh_id), step.topic_id, step.partition}, std::string(step.topic))
        .positions.push_back({step.to, batch_offset, gap_ms});
    return change;
}

void OriginTable::apply(const OriginTable& change, Offset settled) {
    for (const auto& [key, changed] : change.origins_) {
        std::vector<Position>& positions = find_or_add(key, changed.topic).positions;
        // A damaged journal may lack the truncation that came before this batch.
        drop_positions_from(positions, changed.positions.back().batch_offset);
        positions.push_back(changed.positions.back());
        drop_obsolete_positions(positions, settled);
    }
}

void OriginTable::truncate(Offset to) {
    for (auto each = origins_.begin(); each != origins_.end();) {
        Origin& origin = each->second;
        drop_positions_from(origin.positions, to);
        if (origin.positions.empty()) bytes_ -= stored_bytes(std::get<std::string>(each->first), origin.topic);
        each = origin.positions.empty() ? origins_.erase(each) : std::next(each);
    }
}

void OriginTable::settle(Offset to) {
    for (auto& [key, origin] : origins_) drop_obsolete_positions(origin.positions, to);
}

void OriginTable::describe(const Key& key, const Origin& origin, Offset end, std::vector<OriginInfo>& out) {
    const std::ptrdiff_t below = count_positions_below(origin.positions, end);
    if (below == 0) return;
    const auto& [mesh_id, topic_id, partition] = key;
    const Position& newest = *std::next(origin.positions.begin(), below - 1);
    out.push_back({mesh_id, origin.topic, topic_id, partition, newest.cursor, newest.batch_offset, newest.gap_ms});
}

std::vector<OriginInfo> OriginTable::cursors_below(Offset end, std::string_view mesh_id, std::string_view topic) const {
    std::vector<OriginInfo> cursors;
    for (auto each = origins_.lower_bound({std::string(mesh_id), {}, {}}); each != origins_.end(); ++each) {
        if (!mesh_id.empty() && std::get<std::string>(each->first) != mesh_id) break;
        if (topic.empty() || each->second.topic == topic) describe(each->first, each->second, end, cursors);
    }
    return cursors;
}

std::vector<OriginInfo> OriginTable::gaps_below(Offset end) const {
    std::vector<OriginInfo> cursors;
    for (const auto& [key, origin] : origins_) {
        if (origin.positions.back().cursor.missed > 0) describe(key, origin, end, cursors);
    }
    std::erase_if(cursors, [](const OriginInfo& each) { return each.cursor.missed == 0; });
    return cursors;
}

OriginTable OriginTable::table_below(Offset end) const {
    OriginTable older = *this;
    older.truncate(end);
    older.settle(end);
    return older;
}

std::vector<Offset> OriginTable::batch_offsets() const {
    std::vector<Offset> offsets;
    for (const auto& [key, origin] : origins_) {
        for (const Position& each : origin.positions) offsets.push_back(each.batch_offset);
    }
    std::ranges::sort(offsets);
    return offsets;
}

Buffer OriginTable::encode(Offset settled) const {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    writer.array(static_cast<std::uint32_t>(origins_.size()));
    for (const auto& [key, origin] : origins_) {
        const auto& [mesh_id, topic_id, partition] = key;
        const std::span<const Position> positions(
            origin.positions.begin() + count_obsolete_positions(origin.positions, settled), origin.positions.end());
        writer.array(kOriginNameFields + static_cast<std::uint32_t>(positions.size()));
        writer.str(mesh_id);
        writer.str(origin.topic);
        writer.bin(std::as_bytes(std::span(topic_id.bytes)));
        writer.uint(partition.value);
        for (const auto& [cursor, batch_offset, gap_ms] : positions) {
            writer.array(kOriginPositionFields);
            write_uints(writer,
                        {cursor.next.value, cursor.last_epoch.value, cursor.missed, batch_offset.value, gap_ms});
        }
    }
    return bytes;
}

std::optional<OriginTable> OriginTable::decode(ByteView bytes) {
    MsgpackReader reader(bytes);
    OriginTable table;
    const std::uint32_t size = reader.array().value_or(0);
    for (std::uint32_t i = 0; i < size; ++i) {
        const std::uint32_t fields = reader.array().value_or(0);
        std::string_view mesh_id, topic;
        TopicId topic_id;
        PartitionIndex partition;
        if (fields <= kOriginNameFields || !reader.read_str(mesh_id) || !reader.read_str(topic) ||
            !read_origin_key(reader, topic_id, partition))
            return std::nullopt;
        if (mesh_id.size() > limits::kMaxMeshIdBytes || topic.size() > limits::kMaxTopicNameBytes) return std::nullopt;
        Origin& origin = table.find_or_add({std::string(mesh_id), topic_id, partition}, std::string(topic));
        if (!origin.positions.empty() || !read_origin_positions(reader, fields - kOriginNameFields, origin.positions))
            return std::nullopt;
    }
    if (table.empty() || !reader.at_end()) return std::nullopt;
    return table;
}

}  // namespace sedge::node
