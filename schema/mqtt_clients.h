// The request that lists a mesh's MQTT clients (protocol version 2).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace sedge {

namespace limits {
inline constexpr std::uint32_t kMaxListedMqttClients = 10'000;
}

struct MqttSubscriptionInfo {
    std::string filter;
    std::uint32_t qos = 0;
};

struct MqttClientInfo {
    std::string id;
    std::string state;  // "connected"; "absent", with a session; or "departed", without one
    std::string user{}, node{};
    std::uint32_t expiry_s = 0;
    bool has_will = false;
    std::vector<MqttSubscriptionInfo> subscriptions{};
    std::uint64_t backlog = 0;
    bool is_backlog_cut = false;  // there may be more
    // Of the last connect and the last disconnect, by the wall clock of their node. Empty or 0: not known.
    std::string address{};
    std::uint64_t connected_ms = 0, disconnected_ms = 0;
    std::string disconnect_reason{};
};

// "list_mqtt_clients"
struct ListMqttClientsRequest {
    std::string first{};  // the least id
    std::uint32_t limit = limits::kMaxListedMqttClients;
};

struct MqttClientsResponse {
    std::vector<MqttClientInfo> clients{};  // by id
    bool more = false;
};

}  // namespace sedge
