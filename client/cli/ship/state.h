// What `sedge ship` remembers, and its encoding (docs/design/ship.md). Pure.
//
// The position is not here, but in the partition's cursor. The state says which file a cursor refers to.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "schema/bytes.h"
#include "schema/origin_cursors.h"
#include "schema/status.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kHeadBytes = 256;
inline constexpr std::size_t kMaxRuns = 64;  // of one track
inline constexpr std::size_t kMaxStateBytes = 16U << 20;

// An offset in a file, with a checksum of the bytes just before it. It is the `next` of a cursor.
struct Mark {
    static constexpr unsigned kChecksumBits = 20;
    static constexpr std::size_t kCheckedBytes = 256;
    static constexpr std::uint64_t kMaxOffset = INT64_MAX >> kChecksumBits;

    std::uint64_t value = 0;

    std::uint64_t offset() const { return value >> kChecksumBits; }
    bool operator==(const Mark&) const = default;
};

// What a path held between two rotations, under whatever name it is now.
struct Generation {
    // unlisted: deleted or moved away, but still open.
    enum class Place : std::uint8_t { live, rotated, unlisted, gone };

    std::uint32_t number = 0;
    Place place = Place::live;
    std::uint64_t inode = 0;
    std::uint64_t packed_bytes = 0;  // its size on disk, if it is compressed
    std::string head{};
    Mark seen{};  // its end at the last look; all before it is synced
    Mark base{};  // stored or skipped before the oldest run
    // Until the loss is reported:
    std::uint64_t lost_end = 0;   // it was this long, and no longer is
    bool is_end_unknown = false;  // it may have grown unseen before it went
    bool operator==(const Generation&) const = default;
};

// The cursor's epoch stands for a stretch of one generation. A run is saved before its first batch is sent.
struct Run {
    std::uint32_t epoch = 0;
    std::uint32_t generation = 0;
    std::uint32_t from_epoch = 0;  // the cursor that it continues
    Mark from{};
    bool operator==(const Run&) const = default;
};

// One followed path.
struct Track {
    std::string path;
    TopicId id{};        // random; names the cursor
    TopicId topic_id{};  // zero until the first contact
    std::uint32_t partition = 0;
    std::uint32_t last_generation = 0;
    std::uint64_t lost_bytes = 0;
    bool has_looked = false;
    std::vector<Generation> generations{};  // oldest first
    std::vector<Run> runs{};                // by epoch
    // Of the path's file, if it was empty at the last look and so has no generation:
    std::uint64_t empty_inode = 0;
    std::uint64_t empty_modified_ns = 0;
    bool may_have_gap = false;  // whole files may have come and gone unseen; until that is reported
    bool operator==(const Track&) const = default;
};

struct State {
    std::string topic;
    std::deque<Track> tracks{};
    bool operator==(const State&) const = default;
};

bool has_met_topic(const State& state);
// The number of the generation that the cursor is in; 0 if there is none.
std::uint32_t generation_at(const Track& track, const OriginCursor& cursor);
// How much of the generation a partition with this cursor has.
Mark stored_mark(const Track& track, const Generation& generation, const OriginCursor& cursor);
// The epoch in which lines of the generation follow the cursor. Adds a run if that needs one.
Epoch epoch_for(Track& track, std::uint32_t generation, const OriginCursor& cursor);

Buffer encode_state(const State& state);
// Ignores what follows the state. A message continues a sentence that begins with the file's name.
Result<State> decode_state(ByteView bytes);

}  // namespace sedge::cli::ship
