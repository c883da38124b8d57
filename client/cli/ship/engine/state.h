// What `sedge ship` remembers, and its encoding (docs/design/ship.md). Pure.
//
// The position is not here, but in the partition's cursor. The state says which file a cursor refers to.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "client/cli/ship/files/sketch.h"
#include "schema/bytes.h"
#include "schema/origin_cursors.h"
#include "schema/status.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kMaxRuns = 64;  // of one track
inline constexpr std::size_t kMaxStateBytes = 16U << 20;

// The bytes [from, to) of a generation are those of an earlier one, where they stood `shift` bytes further on.
struct Inheritance {
    std::uint32_t parent = 0;  // 0: all of the text is new
    std::uint64_t shift = 0;
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    bool operator==(const Inheritance&) const = default;
};

// A text that has only ever grown, under whatever name it is now.
struct Generation {
    // unlisted: deleted or moved away, but still open.
    enum class Place : std::uint8_t { live, rotated, unlisted, gone };

    std::uint32_t number = 0;
    Place place = Place::live;
    std::uint64_t inode = 0;
    std::uint64_t packed_bytes = 0;  // its size on disk, if it is compressed
    std::string head{};
    Mark seen{};                       // its end at the last look; all before it is synced
    Mark base{};                       // stored or skipped before the oldest run
    std::uint64_t reported_bytes = 0;  // as lost
    bool is_end_unknown = false;       // it may have grown unseen before it went; until that is reported

    Sketch sketch{};
    Inheritance inherited{};
    std::string match{};  // see ListedFile
    // These two tell files apart. Nothing asks which of two is later.
    std::uint64_t created_ns = 0;
    std::uint64_t modified_ns = 0;
    bool may_grow = false;  // a writer may still use it
    bool is_cut = false;    // an archive without its end
    // A process that has crashed may have shipped other text than this one has seen beyond that offset.
    std::uint64_t certain_end = 0;
    std::uint64_t zeros_at = 0;  // where zeros were last skipped in the middle of the text
    bool is_distrusted = false;  // its file has failed a read; not saved

    bool is_gone() const { return place == Place::gone; }
    bool operator==(const Generation&) const = default;
};

// A file that holds the start of a generation which is read elsewhere.
struct KnownCopy {
    std::uint32_t generation = 0;
    Mark end{};
    bool operator==(const KnownCopy&) const = default;
};

// A file that cannot be read, and has been reported.
struct BadFile {
    FileFacts facts{};
    bool is_history = false;  // it was there at the first look
    bool operator==(const BadFile&) const = default;
};

// The cursor's epoch stands for a stretch of one generation. A run is saved before its first batch is sent.
struct Run {
    std::uint32_t epoch = 0;
    std::uint32_t generation = 0;
    std::uint32_t from_epoch = 0;  // the cursor that it continues
    Mark from{};
    bool operator==(const Run&) const = default;
};

// One followed path or pattern.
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

    bool may_repeat = false;  // a file may begin with lines that were shipped; until that is reported
    bool is_pattern = false;
    std::uint32_t current = 0;  // the generation that the log goes on in
    std::uint64_t empty_created_ns = 0;
    std::uint32_t most_files = 0;  // at any look
    std::vector<KnownCopy> copies{};
    std::vector<BadFile> bad_files{};

    // Null if it is forgotten.
    Generation* find(std::uint32_t number);
    const Generation* find(std::uint32_t number) const;
    bool operator==(const Track&) const = default;
};

struct State {
    std::string topic;
    std::deque<Track> tracks{};
    bool operator==(const State&) const = default;
};

bool is_consistent(const Track& track);
bool has_met_topic(const State& state);

Buffer encode_state(const State& state);
// Ignores what follows the state. A message continues a sentence that begins with the file's name.
Result<State> decode_state(ByteView bytes);

}  // namespace sedge::cli::ship
