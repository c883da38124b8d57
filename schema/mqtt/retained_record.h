// What the topic of retained messages holds beside the messages: each copy's place in the log that has its record, and
// a checkpoint for each topic of the rules. docs/design/retained.md says what they mean.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/mqtt/by_partition.h"

namespace sedge::mqtt {

inline constexpr std::string_view kQosHeader = "mqtt.qos";
inline constexpr std::string_view kNoLocalHeader = "mqtt.no_local";
inline constexpr std::string_view kRetainHeader = "mqtt.retain";
inline constexpr std::string_view kExpiryHeader = "mqtt.message_expiry";
// Of a message with an expiry: its timestamp, and the clocks of its node; see MessageAges.
inline constexpr std::string_view kSinceHeader = "mqtt.since";
inline constexpr std::string_view kResponseTopicHeader = "mqtt.response_topic";
inline constexpr std::string_view kPlaceHeader = "mqtt.place";
// Of a retained message whose timestamp is not above the version of the one that it replaces: a number that is.
inline constexpr std::string_view kVersionHeader = "mqtt.version";
// With a topic's name it is the key of that topic's checkpoint, and no MQTT topic.
inline constexpr std::string_view kCheckpointKeyPrefix = "#read/";

// A place in a partition. The records that replace a lost end have a higher epoch, and so come later.
struct LogPoint {
    Epoch epoch{};
    Offset offset{};
    auto operator<=>(const LogPoint&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 errs
};

struct RetainedPlace {
    enum class Kind : std::uint8_t {
        unknown,
        bound,  // the record lies at the point or behind it, if it is stored at all
        exact,
    };
    Kind kind = Kind::unknown;
    PartitionIndex partition{};
    LogPoint point{};

    bool is_known() const { return kind != Kind::unknown; }
    bool is_exact() const { return kind == Kind::exact; }
    bool operator==(const RetainedPlace&) const = default;
};

// The value of kPlaceHeader. `id_tag` is that of kStoredInHeader, which a restore changes; the place is then unknown.
Buffer encode_place(std::uint64_t id_tag, const RetainedPlace& place);
RetainedPlace decode_place(std::uint64_t id_tag, ByteView value);

struct RetainedCheckpoint {
    static constexpr Offset kOnlyCopies = kAnyOffset;
    struct Log {
        LogPoint read_to{};
        // Below this offset only the records of links count. kOnlyCopies: the keeper has yet to find it.
        Offset counts_from{};
        bool operator==(const Log&) const = default;
    };

    std::uint64_t tag = 0;  // of the topic's offsets
    // No record below `read_to` replaces a copy below this offset of the topic of retained messages.
    std::uint64_t position = 0;
    ByPartition<Log> logs{};
    bool operator==(const RetainedCheckpoint&) const = default;
};

Buffer encode_checkpoint(const RetainedCheckpoint& checkpoint);
std::optional<RetainedCheckpoint> decode_checkpoint(ByteView value);

}  // namespace sedge::mqtt
