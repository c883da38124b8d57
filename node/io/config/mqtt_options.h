// The options of the MQTT ports, and their checks.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/gateway/mqtt/mqtt_environment.h"
#include "node/io/config/config_values.h"

namespace sedge::node {

struct ConfigOption;
struct NodeConfig;

struct MqttPortOptions {
    std::optional<HostPort> listen;
    std::optional<HostPort> websocket_listen;
    std::vector<std::string> origins;  // of web pages that count as the node's own, in lower case; "*" is every page
    std::string anonymous_user;        // on a node with keys, the user of clients that do not log in
    bool allows_plaintext = false;     // on a node with keys, other machines may log in without TLS
    std::size_t max_connections = 20'000;
    gateway::mqtt::MqttOptions engine;  // its rules and limits

    bool is_on() const { return listen || websocket_listen; }
};

// `others`, with the MQTT options before those of TLS.
std::vector<ConfigOption> with_mqtt_options(std::span<const ConfigOption> others);

// When all options and the rules are set, and the TLS files are loaded.
Status check_mqtt_options(const NodeConfig& config, std::vector<std::string>& warnings);

// As TOML tables.
std::string show_mqtt_rules(const NodeConfig& config);

}  // namespace sedge::node
