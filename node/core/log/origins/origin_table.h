// The cursors of one log: how far each partition of another mesh has been copied into it (schema/origin_cursors.h).
//
// Invariants:
//  - A cursor is the `to` of its origin's newest batch. It outlives that batch, and never expires.
//  - An origin keeps its earlier positions until the next one is settled, so a truncation can go back to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "schema/bytes.h"
#include "schema/origin_cursors.h"

namespace sedge::node {

class OriginTable {
  public:
    // What the batch at `batch_offset` of this log has made of its origin's cursor.
    struct Position {
        OriginCursor cursor{};
        Offset batch_offset{};
        std::uint64_t gap_ms = 0;
        bool operator==(const Position&) const = default;
    };

    // The most that one origin takes of a checkpoint, and an entry for one batch of the journal.
    static std::size_t stored_bytes(std::string_view mesh_id, std::string_view topic);

    // The newest position, committed or not. Null if no batch of the step's origin is known.
    const Position* find(const CursorStep& step) const;
    // The table that holds only what the batch with this step changes. `time_ms` dates a gap.
    OriginTable change_by(const CursorStep& step, Offset batch_offset, std::uint64_t time_ms) const;
    // Applies such a change. `settled`: as for settle().
    void apply(const OriginTable& change, Offset settled);
    // The batches from `to` on are gone.
    void truncate(Offset to);
    // The batches below `to` are committed, and will never be truncated.
    void settle(Offset to);

    // The cursors as the batches below `end` have left them, which are settled or later. An empty name matches all.
    std::vector<OriginInfo> cursors_below(Offset end, std::string_view mesh_id = {}, std::string_view topic = {}) const;
    // Those of them that have missed any offsets.
    std::vector<OriginInfo> gaps_below(Offset end) const;
    // All of them as a table. It lacks an origin whose settled position is at `end` or later.
    OriginTable table_below(Offset end) const;
    // The offsets of the batches from which a follower can still have to learn a cursor, in rising order.
    std::vector<Offset> batch_offsets() const;

    std::size_t size() const { return origins_.size(); }
    bool empty() const { return origins_.empty(); }
    // The sum of stored_bytes() over the origins.
    std::uint64_t bytes() const { return bytes_; }

    // msgpack [origin...]; origin = [mesh_id, topic, topic_id, partition, position...], the oldest position first;
    // position = [next, last_epoch, missed, batch_offset, gap_ms]. `settled`: as for settle().
    Buffer encode(Offset settled = {}) const;
    // nullopt if the bytes are no table, or an empty one.
    static std::optional<OriginTable> decode(ByteView bytes);
    bool operator==(const OriginTable&) const = default;

  private:
    using Key = std::tuple<std::string, TopicId, PartitionIndex>;
    struct Origin {
        std::string topic{};
        std::vector<Position> positions{};  // by batch offset; never empty
        bool operator==(const Origin&) const = default;
    };

    static void describe(const Key& key, const Origin& origin, Offset end, std::vector<OriginInfo>& out);
    Origin& find_or_add(const Key& key, const std::string& topic);

    std::map<Key, Origin> origins_;
    std::uint64_t bytes_ = 0;
};

}  // namespace sedge::node
