// Checks and shows the [[zmq_in]] and [[zmq_out]] entries in the context of the whole configuration.
#pragma once

#include <span>
#include <string>

#include "node/io/config/config.h"

namespace sedge::node {

// invalid_config if the entry repeats another, or binds its address. The message completes "the entry".
Status check_beside(const gateway::ZmqEntry& entry, std::span<const gateway::ZmqEntry> others);
// Also checks its CURVE keys, and the node's own ports.
Status check_at_node(const gateway::ZmqEntry& entry, const NodeConfig& config,
                     std::span<const gateway::ZmqEntry> others);
// invalid_config, naming the entry, if it has the address of another entry or port of the node, or lacks a key.
Status check_zmq_entries(const NodeConfig& config);

// As TOML, with the defaults filled in, for --check.
std::string show_zmq_entries(const NodeConfig& config);

}  // namespace sedge::node
