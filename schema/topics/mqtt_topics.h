// The topics in which the MQTT gateways keep their state. A gateway creates them when it needs them, and a node when an
// operator sets their min_insync before that. Each has one partition, and up to three replicas.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "schema/limits.h"

namespace sedge {

inline constexpr std::string_view kMqttSessionsTopic = "__mqtt_sessions";
inline constexpr std::string_view kMqttRetainedTopic = "__mqtt_retained";
// A node with an MQTT port advertises it. The value is a hash of the rules in its file.
inline constexpr std::string_view kMqttLabel = "sedge.mqtt";

static_assert(limits::kMaxBatchBytes == 4U << 20);
inline constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kMqttTopicSettings{
    {{"cleanup", "compact"}, {"tombstone_retention", "1h"}, {"max_batch_bytes", "4MB"}}};

}  // namespace sedge
