// What a partition has received of a source, through any of its cursors (protocol version 2, protocol/copying.md).
//
// An epoch and an offset name one record of a partition, also when its disk is cloned or put back. Each such fork is
// copied under a cursor of its own. Its id is the topic's with other last bytes, so all forks have one source_tag().
// The four bytes between those two parts keep the partial cursors of a push and a pull apart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/origin_cursors.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxHistorySources = 16;  // of one request
inline constexpr std::size_t kMaxPastEpochs = 32;      // that a cursor remembers
inline constexpr std::size_t kMaxRelayedRanges = 256;  // likewise
}  // namespace limits

// Names a source partition, whichever mesh holds it. Never 0.
constexpr std::uint64_t source_tag(const TopicId& topic, PartitionIndex partition) {
    std::uint64_t tag = 0;
    for (std::size_t i = 0; i < sizeof tag; ++i) tag = tag << 8U | topic.bytes[i];
    tag += partition.value;
    return tag == 0 ? 1 : tag;
}

// A cursor that vouches for all records below it has no mark. A pull whose user may read only some keys has a higher
// one than these, made from those keys.
inline constexpr std::uint32_t kPushMark = 1, kPullMark = 2;

constexpr TopicId with_cursor_mark(TopicId topic, std::uint32_t mark) {
    for (std::size_t i = 0; i < sizeof mark; ++i) topic.bytes[8 + i] ^= static_cast<std::uint8_t>(mark >> 8 * i);
    return topic;
}

// Equal for two cursors of one source if they have the same mark.
constexpr std::uint32_t marked_bits(const TopicId& cursor) {
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < sizeof bits; ++i) bits |= std::uint32_t{cursor.bytes[8 + i]} << 8 * i;
    return bits;
}

// The offsets from `first` to `end` of one epoch, in the partition in which the records were first stored.
struct CopiedRange {
    std::uint64_t source = 0;  // see source_tag()
    Epoch epoch{};
    Offset first{};
    Offset end{};

    bool overlaps(const CopiedRange& other) const {
        return source == other.source && epoch == other.epoch && first < other.end && other.first < end;
    }
    bool operator==(const CopiedRange&) const = default;
};

// "origin_history": from the partition's leader, as of its committed batches. Needs `write` on the topic.
struct OriginHistoryRequest {
    std::string_view topic;
    PartitionIndex partition{};
    std::vector<std::uint64_t> sources{};
};

struct CursorHistory {
    std::string mesh_id;
    TopicId topic_id{};
    PartitionIndex partition{};
    OriginCursor cursor{};
    std::uint64_t gap_ms = 0;       // as in OriginInfo
    std::vector<EpochEnd> past{};   // the epochs before the cursor's, oldest first
    bool is_whole = false;          // the cursor has forgotten none of them
    bool is_partial = false;        // it has passed records that did not arrive, so it only tells where its link stands
    std::uint32_t filters_tag = 0;  // of a partial one; see BatchExtension
    bool operator==(const CursorHistory&) const = default;
};

struct OriginHistoryResponse {
    std::vector<CursorHistory> cursors{};
    std::vector<CopiedRange> relayed{};  // the sources' records that have come through other meshes
    bool has_copies = false;             // the partition has a cursor of any source
    std::uint64_t term = 0;  // changes whenever the partition may have lost any of this; 0: the node does not tell
};

}  // namespace sedge
