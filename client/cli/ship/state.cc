#include "client/cli/ship/state.h"

#include <algorithm>
#include <type_traits>

#include "schema/batch/crc32c.h"
#include "schema/msgpack.h"
#include "schema/util/little_endian.h"

namespace sedge::cli::ship {
namespace {

constexpr std::string_view kStateMagic = "SEDGSHIP";
constexpr std::uint32_t kStateVersion = 1;
constexpr std::size_t kVersionAt = 8, kSizeAt = 12, kChecksumAt = 16, kBodyAt = 20;

// The stored fields of each struct, in their order.
template <class Value, class Visit>
auto with_fields(Value& v, Visit visit) {
    using Plain = std::remove_const_t<Value>;
    if constexpr (std::is_same_v<Plain, State>)
        return visit(v.topic, v.tracks);
    else if constexpr (std::is_same_v<Plain, Track>)
        return visit(v.path, v.id, v.topic_id, v.partition, v.last_generation, v.lost_bytes, v.has_looked,
                     v.generations, v.runs, v.empty_inode, v.empty_modified_ns, v.may_have_gap);
    else if constexpr (std::is_same_v<Plain, Run>)
        return visit(v.epoch, v.generation, v.from_epoch, v.from.value);
    else
        return visit(v.number, v.place, v.inode, v.packed_bytes, v.head, v.seen.value, v.base.value, v.lost_end,
                     v.is_end_unknown);
}

template <class Value>
void write_value(MsgpackWriter& writer, const Value& value) {
    if constexpr (std::is_scalar_v<Value>) {
        writer.uint(static_cast<std::uint64_t>(value));
    } else if constexpr (std::is_same_v<Value, std::string>) {
        writer.bin(as_bytes(value));
    } else if constexpr (std::is_same_v<Value, TopicId>) {
        writer.bin(std::as_bytes(std::span(value.bytes)));
    } else if constexpr (requires { value.size(); }) {
        writer.array(static_cast<std::uint32_t>(value.size()));
        for (const auto& each : value) write_value(writer, each);
    } else {
        with_fields(value, [&](const auto&... fields) {
            writer.array(sizeof...(fields));
            (write_value(writer, fields), ...);
        });
    }
}

template <class Value>
bool read_value(MsgpackReader& reader, Value& value) {
    if constexpr (std::is_scalar_v<Value>) {
        const auto number = reader.uint();
        value = static_cast<Value>(number.value_or(0));
        return number == static_cast<std::uint64_t>(value);
    } else if constexpr (std::is_same_v<Value, std::string>) {
        value = as_text(reader.bin().value_or(ByteView{}));
        return !reader.failed();
    } else if constexpr (std::is_same_v<Value, TopicId>) {
        const ByteView id = reader.bin().value_or(ByteView{});
        if (id.size() != value.bytes.size()) return false;
        std::ranges::copy(id, std::as_writable_bytes(std::span(value.bytes)).begin());
        return true;
    } else if constexpr (requires { value.size(); }) {
        for (std::uint32_t left = reader.array().value_or(0); left > 0; --left)
            if (!read_value(reader, value.emplace_back())) return false;
        return !reader.failed();
    } else {
        return with_fields(value, [&](auto&... fields) {
            return reader.array().value_or(0) == sizeof...(fields) && (read_value(reader, fields) && ...);
        });
    }
}

bool is_consistent(const Track& track) {
    for (std::uint32_t before = 0; const Run& run : track.runs)
        if (run.epoch <= std::exchange(before, run.epoch) || run.from_epoch >= run.epoch) return false;
    return track.runs.size() <= kMaxRuns && std::ranges::all_of(track.generations, [&](const Generation& each) {
               return each.number <= track.last_generation && each.place <= Generation::Place::gone &&
                      each.head.size() <= kHeadBytes;
           });
}

// Follows the runs back from the cursor, to the end of the newest one that `is_wanted`.
template <class Wanted>
std::optional<Mark> end_of_run(const Track& track, const OriginCursor& cursor, Wanted is_wanted) {
    std::uint32_t epoch = cursor.last_epoch.value;
    Mark end{cursor.next.value};
    for (auto run = track.runs.rbegin(); run != track.runs.rend(); ++run) {
        if (run->epoch != epoch) continue;
        if (is_wanted(*run)) return end;
        epoch = run->from_epoch;
        end = run->from;
    }
    return std::nullopt;
}

void forget_oldest_run(Track& track, const OriginCursor& cursor) {
    const Run oldest = track.runs.front();
    const auto end = end_of_run(track, cursor, [&](const Run& run) { return run == oldest; });
    for (Generation& each : track.generations)
        if (end && each.number == oldest.generation) each.base = *end;
    track.runs.erase(track.runs.begin());
}

}  // namespace

bool has_met_topic(const State& state) {
    return std::ranges::any_of(state.tracks, [](const Track& each) { return each.topic_id != TopicId{}; });
}

std::uint32_t generation_at(const Track& track, const OriginCursor& cursor) {
    const auto run = std::ranges::find(track.runs, cursor.last_epoch.value, &Run::epoch);
    return run == track.runs.end() ? 0 : run->generation;
}

Mark stored_mark(const Track& track, const Generation& generation, const OriginCursor& cursor) {
    const auto is_its_run = [&](const Run& run) { return run.generation == generation.number; };
    return end_of_run(track, cursor, is_its_run).value_or(generation.base);
}

Epoch epoch_for(Track& track, std::uint32_t generation, const OriginCursor& cursor) {
    if (generation_at(track, cursor) == generation) return cursor.last_epoch;
    Run run{track.runs.empty() ? 0 : track.runs.back().epoch, generation, cursor.last_epoch.value, {cursor.next.value}};
    if (!track.runs.empty() && track.runs.back() == run) return Epoch{run.epoch};  // its first batch is repeated
    ++run.epoch;
    if (track.runs.size() == kMaxRuns) forget_oldest_run(track, cursor);
    track.runs.push_back(run);
    return Epoch{run.epoch};
}

Buffer encode_state(const State& state) {
    Buffer bytes(kBodyAt);
    std::ranges::copy(as_bytes(kStateMagic), bytes.begin());
    MsgpackWriter writer(bytes);
    write_value(writer, state);
    store_le(bytes, kVersionAt, kStateVersion);
    store_le(bytes, kSizeAt, static_cast<std::uint32_t>(bytes.size() - kBodyAt));
    store_le(bytes, kChecksumAt, crc32c(ByteView(bytes).subspan(kBodyAt)));
    return bytes;
}

Result<State> decode_state(ByteView bytes) {
    if (bytes.size() < kBodyAt || !as_text(bytes).starts_with(kStateMagic))
        return Status{ErrorCode::damaged, "is not a state file of `sedge ship`"};
    if (const auto version = load_le<std::uint32_t>(bytes, kVersionAt); version != kStateVersion)
        return Status{ErrorCode::unsupported_version,
                      "has version " + std::to_string(version) + ", which needs a newer sedge"};
    const auto size = load_le<std::uint32_t>(bytes, kSizeAt);
    if (size > bytes.size() - kBodyAt ||
        crc32c(bytes.subspan(kBodyAt, size)) != load_le<std::uint32_t>(bytes, kChecksumAt))
        return Status{ErrorCode::damaged, "is damaged: its checksum is wrong"};
    MsgpackReader reader(bytes.subspan(kBodyAt, size));
    State state;
    if (!read_value(reader, state) || !reader.at_end() || !std::ranges::all_of(state.tracks, is_consistent))
        return Status{ErrorCode::damaged, "is damaged: its content is malformed"};
    return state;
}

}  // namespace sedge::cli::ship
