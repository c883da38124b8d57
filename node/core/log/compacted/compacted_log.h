// What compaction has made of one log on this node (docs/design/compaction.md).
//
// Invariant: the records from the log's start to `copy_end` are stored under the topic id `copy`, and all later ones
// under the topic's own id. The exception is a pass that had to free space before it reached `copy_end`: its records
// below `front_end` are stored under `front`. The newest `compacted` journal entry of a partition holds this whole
// state.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge::node {

// How a log differs from what its producers wrote. A leader sends it along with the records below `rewritten_to`.
struct CompactionMark {
    Offset rewritten_to{};  // below it, this node or one that it copied from has rewritten the batches
    Offset horizon{};       // below it, tombstones and markers may be gone
    // Drawn at random by each pass that removes tombstones or markers. Logs of one version lack the same ones, so a
    // follower may copy a part of its log from each.
    std::uint64_t version = 0;
    bool operator==(const CompactionMark&) const = default;
};

// The tombstones and markers that a pass saw first: those below `below`, and not below that of the previous pass.
struct Sighting {
    Offset below{};
    std::uint64_t bytes = 0;
    std::uint64_t running_ms = 0;
    std::uint64_t wall_ms = 0;  // 0: the wall clock was not confirmed
    bool operator==(const Sighting&) const = default;
};

struct CompactedLog {
    static constexpr std::size_t kMaxSightings = 8;

    TopicId copy{};
    Offset copy_end{};  // 0: there is no copy
    std::uint64_t copy_bytes = 0;
    Offset dirty_from{};   // below it, each key occurs once
    Offset records_end{};  // behind the last record below `dirty_from`
    Offset expired_to{};   // the tombstones and markers below it have had their time
    CompactionMark mark{};
    std::vector<Sighting> sightings{};  // oldest first
    TopicId front{};
    Offset front_end{};  // below `copy_end`; 0: there is no front copy

    bool has_copy() const { return copy_end > Offset{}; }
    bool has_front() const { return front_end > Offset{}; }
    // The copy that holds an offset below `copy_end`.
    TopicId copy_at(Offset offset) const { return offset < front_end ? front : copy; }
    // At the limit, two neighbours become one, with the later time.
    void add_sighting(const Sighting& sighting);
    bool operator==(const CompactedLog&) const = default;
};

// The size of the retention piece that begins at `base`.
struct PieceSize {
    Offset base{};
    std::uint64_t bytes = 0;
    bool operator==(const PieceSize&) const = default;
};

// The payload of EntryType::compacted.
struct CompactedEntry {
    CompactedLog log{};
    std::vector<PieceSize> pieces{};  // those that a pass has changed
    bool operator==(const CompactedEntry&) const = default;
};

inline constexpr std::size_t kMaxCompactedEntryBytes = 2048;
inline constexpr std::size_t kMaxCompactedLogBytes = 512;  // an entry without pieces

Buffer encode_compacted(const CompactedEntry& entry);
std::optional<CompactedEntry> decode_compacted(ByteView bytes);

// A copy's id is 8 random bytes, followed by the last 8 bytes of its topic's id.
TopicId make_copy_id(TopicId topic, std::uint64_t random);
// Equal for a topic and its copies.
std::uint64_t topic_family(TopicId id);

}  // namespace sedge::node
