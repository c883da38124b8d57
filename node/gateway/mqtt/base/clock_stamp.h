// The clocks of a node, as a message with an expiry or a stored reading names them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/message.h"
#include "schema/mqtt/session_record.h"

namespace sedge::gateway::mqtt {

inline constexpr std::size_t kMaxPassedOnReadings = 64;

struct ClockStamp {
    std::uint64_t timestamp_ms = 0;
    Moment moment{};
    std::uint64_t incarnation = 0;
    // Of a reading: other incarnations, and their running times.
    std::vector<std::pair<std::uint64_t, std::uint64_t>> others{};
};

std::optional<ClockStamp> parse_clock_stamp(std::string_view text);
std::optional<ClockStamp> clock_stamp_of(const RecordView& record);

// Lower bounds: a clock counts only if both ends have it.
std::uint64_t proven_age_ms(const Moment& since, const Moment& now);
std::uint64_t proven_age_ms(const MqttMessage& message, const Moment& now);

}  // namespace sedge::gateway::mqtt
