// The cursors of one log: how far each partition of another mesh has been copied into it (schema/origin_cursors.h).
//
// Invariants:
//  - A cursor is the `to` of its origin's newest batch. It outlives that batch, and never expires.
//  - An origin keeps its earlier positions until the next one is settled, so a truncation can go back to them.
//    A position that it drops joins its CursorPast.
//  - A cursor vouches for all records below it, unless it is partial. Then only its ranges tell what has arrived.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "node/core/log/origins/cursor_past.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::node {

class OriginTable {
  public:
    // What the batch at `batch_offset` of this log has made of its origin's cursor.
    struct Position {
        OriginCursor cursor{};
        Offset batch_offset{};
        std::uint64_t gap_ms = 0;
        std::uint64_t owner = 0;  // see BatchExtension; 0: nobody
        std::uint64_t moved_ms = 0;
        ReceivedRange relayed{};        // the batch at its origin, unless the cursor itself vouches for it
        bool is_partial = false;        // since this batch or an earlier one; see BatchExtension
        std::uint32_t filters_tag = 0;  // of the newest partial step
        CopiedRange
            lines{};  // the bytes of a shipped file, if `relayed` holds another range; until the batch is settled
        bool operator==(const Position&) const = default;
    };
    // A cursor as some batches have left it.
    struct History {
        CursorHistory cursor;
        std::string_view topic;
        Position position;
        Offset born;  // the offset of its first batch in its present epoch; 0 if that is unknown
    };
    using OwnerFilter = std::function<bool(std::uint64_t owner)>;

    // The most that a position and an empty past take beyond what release 0.2 stored.
    static constexpr std::size_t kHistoryBytes = 64;

    // The most that one origin takes of a checkpoint, and an entry for one batch of the journal, without its history.
    static std::size_t stored_bytes(std::string_view mesh_id, std::string_view topic);

    // The newest position, committed or not. Null if no batch of the step's origin is known.
    const Position* find(const CursorStep& step) const;
    // The table that holds only what a batch of `count` offsets changes. Requires a step.
    OriginTable change_by(const BatchExtension& extension, Offset batch_offset, std::uint32_t count,
                          std::uint64_t time_ms) const;
    // Applies such a change. `settled`: as for settle().
    void apply(const OriginTable& change, Offset settled);
    // The batches from `to` on are gone.
    void truncate(Offset to);
    // The batches below `to` are committed, and will never be truncated.
    void settle(Offset to);
    // The step's cursor forgets most of its past.
    void shrink_past(const CursorStep& step);

    // Whether a batch of this owner, committed or not, has brought any of these records before. The step's own cursor
    // counts only with what it has relayed.
    bool has_received(const CopiedRange& range, const CursorStep& step, std::uint64_t owner) const;
    // The ranges of this owner that have brought some keys of these records.
    std::vector<ReceivedRange> received_in_part(const CopiedRange& range, std::uint64_t owner) const;
    // The cursors whose source_tag() `is_wanted`, as the batches below `end` have left them.
    std::vector<History> histories_below(Offset end, const std::function<bool(std::uint64_t)>& is_wanted) const;
    // What those batches have relayed of the sources.
    std::vector<CopiedRange> relayed_below(Offset end, const std::vector<std::uint64_t>& sources,
                                           const OwnerFilter& counts) const;
    // Whether two cursors of one mesh have the same source_tag().
    bool has_forks() const;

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
    // The number and the bytes of this owner's origins.
    std::pair<std::uint64_t, std::uint64_t> held_by(std::uint64_t owner) const;
    // The same for their histories.
    std::uint64_t past_bytes() const { return past_bytes_; }

    // msgpack [origin...]; origin = [mesh_id, topic, topic_id, partition, past, position...], the oldest position
    // first; past = a bin with a CursorPast; position = [next, last_epoch, missed, batch_offset, gap_ms, owner,
    // moved_ms], and the four numbers of `relayed` if it has that. A partial or filtered one has those, its keys and
    // its flag, or its `filters_tag` if that is not 0. `settled`: as for settle(). A table of format 2 has
    // no past, and five numbers for a position.
    Buffer encode(Offset settled = {}) const;
    // nullopt if the bytes are no table, or an empty one.
    static std::optional<OriginTable> decode(ByteView bytes);
    bool operator==(const OriginTable&) const = default;

  private:
    using Key = std::tuple<std::string, TopicId, PartitionIndex>;
    struct Origin {
        std::string topic{};
        std::vector<Position> positions{};  // by batch offset; never empty
        CursorPast past{};

        void settle(Offset to);
        // nullopt if all its batches are at `end` or later.
        std::optional<Origin> below(Offset end) const;
        bool operator==(const Origin&) const = default;
    };

    static void describe(const Key& key, const Origin& origin, Offset end, std::vector<OriginInfo>& out);
    Origin& find_or_add(const Key& key, const std::string& topic);
    void settle(Origin& origin, Offset to);

    std::map<Key, Origin> origins_;
    std::uint64_t bytes_ = 0, past_bytes_ = 0;
};

}  // namespace sedge::node
