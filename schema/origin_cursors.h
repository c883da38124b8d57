// The cursors that make copying between meshes exactly-once (protocol version 2, protocol/copying.md).
//
// A partition that receives copies keeps one cursor for each source partition, as part of its replicated log. A copied
// batch carries a CursorStep in its extension, and the leader compares the step with the cursor, which is
// OriginCursor{} until the first batch:
//
//   the cursor equals `from`     the batch is appended, and the cursor becomes `to` in the same write
//   the cursor covers `to`       the batch is acknowledged as a duplicate, and not stored
//   otherwise                    out_of_order_sequence; the sender reads the cursor again and continues from there
//
// The comparison includes uncommitted batches, so a sender may pipeline any number of them. Copies need acks=all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxOriginsPerPartition = 2'000;  // cursors; one more gets invalid_config
inline constexpr std::size_t kMaxMeshIdBytes = 64;             // printable ASCII
inline constexpr std::size_t kMaxCopyHops = 16;                // meshes that a record has left
}  // namespace limits

// How far a source partition has been copied. The sender computes each field; the receiver only compares and stores.
struct OriginCursor {
    Offset next{};             // every offset of the source below it is copied, skipped on purpose, or missed
    Epoch last_epoch{};        // of the newest batch that the sender has read at the source
    std::uint64_t missed = 0;  // offsets that the source dropped before they were copied, in total. A rise is a gap.

    // Cursors are ordered by (last_epoch, next): a source that has lost its newest records reuses their offsets, but
    // in a later epoch.
    bool covers(const OriginCursor& other) const {
        return last_epoch != other.last_epoch ? last_epoch > other.last_epoch : next >= other.next;
    }
    bool operator==(const OriginCursor&) const = default;
};

// The last hop of a copied batch. (mesh_id, topic_id, partition) names the cursor, so a source topic that is created
// anew has a new one.
//
// `from` does not cover `to`, and `missed` does not fall. The step is independent of the batch's count: it also passes
// what the sender has skipped.
struct CursorStep {
    std::string_view mesh_id{};
    std::string_view topic{};  // for people
    TopicId topic_id{};
    PartitionIndex partition{};
    OriginCursor from{};
    OriginCursor to{};
    bool operator==(const CursorStep&) const = default;
};

// "origin_cursors": the committed cursors of a partition, from its leader. A leader that does not know its high
// watermark yet responds with not_leader. Needs `write` on the topic with `mesh_id`, and `read` without.
struct OriginCursorsRequest {
    std::string_view topic;
    PartitionIndex partition{};
    std::string_view mesh_id{};       // only the cursors of this source mesh; empty: of all
    std::string_view source_topic{};  // only those of source topics with this name; empty: of all
};

struct OriginInfo {
    std::string mesh_id;
    std::string topic{};
    TopicId topic_id{};
    PartitionIndex partition{};
    OriginCursor cursor{};
    Offset batch_offset{};     // in the receiving partition, of the batch that has set the cursor
    std::uint64_t gap_ms = 0;  // the receiver's wall clock when `missed` last rose; 0: never, or unknown
    bool operator==(const OriginInfo&) const = default;
};

struct OriginCursorsResponse {
    TopicId topic_id{};                 // of the receiving topic
    std::vector<OriginInfo> origins{};  // by mesh id, topic id and partition. A missing cursor is OriginCursor{}.
};

}  // namespace sedge
