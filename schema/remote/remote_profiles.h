// The limits of cloud services that a link may lead to, from their documentation. Most of them hang up on a client that
// exceeds one, without a reason.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "schema/link_remote.h"

namespace sedge {

struct RemoteProfile {
    std::string_view name{};
    RemoteKind kind = RemoteKind::sedge;
    std::size_t max_message_bytes = SIZE_MAX;  // MQTT: of a payload with its properties. Kafka: of a request
    // MQTT:
    std::uint32_t messages_per_second = 0;  // 0: no limit, likewise the next
    std::uint32_t bytes_per_second = 0;
    std::size_t max_topic_bytes = SIZE_MAX, max_topic_levels = SIZE_MAX;
    std::size_t max_filters_per_packet = 64;
    std::size_t max_in_flight = 4'096;
    std::size_t max_client_id_bytes = limits::kMaxRemoteTextBytes;
    std::string_view mqtt_version{};      // the only one
    std::string_view alpn_of_443{};       // what TLS must name on port 443
    std::uint32_t retained_pause_ms = 0;  // between two retained messages of one topic
    std::uint32_t connect_pause_ms = 0;   // between two connections of one client id
    bool has_device_topics = false;       // a device may publish only under devices/ID/messages/events/
    // Kafka:
    bool has_transactions = true, takes_compression = true;
    std::string_view user{};  // that goes with the password
};

inline constexpr auto kRemoteProfiles = std::to_array<RemoteProfile>({
    {.name = "aws-iot",
     .kind = RemoteKind::mqtt,
     .max_message_bytes = 128U << 10U,
     .messages_per_second = 100,
     .bytes_per_second = 512U << 10U,
     .max_topic_bytes = 256,
     .max_topic_levels = 8,
     .max_filters_per_packet = 8,
     .max_in_flight = 100,
     .max_client_id_bytes = 128,
     .alpn_of_443 = "x-amzn-mqtt-ca",
     .retained_pause_ms = 1'100,
     .connect_pause_ms = 1'100},
    {.name = "azure-iot",
     .kind = RemoteKind::mqtt,
     .max_message_bytes = 256U << 10U,
     .max_filters_per_packet = 1,
     .max_in_flight = 16,
     .max_client_id_bytes = 128,
     .mqtt_version = "3.1.1",
     .has_device_topics = true},
    {.name = "event-hubs",
     .kind = RemoteKind::kafka,
     .max_message_bytes = 1'046'528,
     .has_transactions = false,
     .takes_compression = false,
     .user = "$ConnectionString"},
});

// One without a name and without limits if there is no such profile.
constexpr RemoteProfile remote_profile(std::string_view name) {
    const auto* const found = std::ranges::find(kRemoteProfiles, name, &RemoteProfile::name);
    return found == kRemoteProfiles.end() ? RemoteProfile{} : *found;
}

}  // namespace sedge
