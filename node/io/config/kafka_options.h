// The options of the Kafka port, and their checks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/io/config/config_values.h"

namespace sedge::node {

struct NodeConfig;

struct KafkaOptions {
    std::optional<HostPort> listen;     // absent: no Kafka port
    std::optional<HostPort> advertise;  // default: see advertised_kafka()
    bool is_proxy = false;
    bool allows_plaintext = false;  // on a node with keys, other machines may log in without TLS
    bool creates_topics = false;
    std::uint32_t default_partitions = 1;
};

// An empty value is none.
Status set_kafka_address(std::optional<HostPort>& address, std::string_view value);
std::string show_kafka_address(const std::optional<HostPort>& address);
Status set_kafka_flag(bool& flag, std::string_view value);
Status set_default_partitions(NodeConfig& config, std::string_view value);

// When all options are set, and the TLS files are loaded.
Status check_kafka_options(const NodeConfig& config);

// What Kafka clients are told, given the bound address.
HostPort advertised_kafka(const NodeConfig& config, const HostPort& listening);

}  // namespace sedge::node
