// The requests with which a client that does not speak MQTT publishes, and lists the retained messages (PROTOCOL.md,
// "MQTT messages"). They need protocol version 2.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge {

// "find_mqtt_topic": where a message belongs by the rules of the node. Needs the permission to write it.
struct FindMqttTopicRequest {
    std::string_view mqtt_topic;
    bool retain = false;  // fails unless a record can set the retained message
};

struct FindMqttTopicResponse {
    std::string topic;
    bool exists = false;
    std::uint32_t replicas = 1;  // that it should get if it does not
};

// "read_mqtt_retained": a page of the changes of the retained messages that the client may read. The last change of an
// MQTT topic holds.
struct ReadMqttRetainedRequest {
    std::string_view filter;
    Offset offset{};  // 0, and then `next`
};

struct MqttRetainedChange {
    std::string mqtt_topic;
    Buffer value{};       // empty: cleared
    std::string topic{};  // where its next message belongs
    std::uint64_t timestamp_ms = 0;
};

struct MqttRetainedResponse {
    std::vector<MqttRetainedChange> changes{};
    Offset next{};
    bool more = false;
};

}  // namespace sedge
