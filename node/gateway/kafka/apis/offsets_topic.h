// Kafka's clients and tools know the topic of the groups by Kafka's name. They can list and describe it, but not read
// it, because its records have another format.
#pragma once

#include <string_view>

#include "schema/request.h"

namespace sedge::gateway::kafka {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";

// Clients leave these out of subscriptions by pattern. Applications have topics of their own that begin with "__".
inline bool is_internal_for_kafka(std::string_view name) {
    return name == kOffsetsTopic || name.starts_with("__mqtt_");
}

inline std::string_view native_topic_name(std::string_view name) { return name == kOffsetsTopic ? kGroupsTopic : name; }
inline std::string_view kafka_topic_name(std::string_view name) { return name == kGroupsTopic ? kOffsetsTopic : name; }

}  // namespace sedge::gateway::kafka
