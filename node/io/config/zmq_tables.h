// Reads the [[zmq_in]] and [[zmq_out]] tables of a configuration file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/plain_sockets/entry.h"
#include "schema/status.h"
#include "schema/support/text/toml_library.h"

namespace sedge::node {

inline constexpr std::string_view kZmqInKey = "zmq_in", kZmqOutKey = "zmq_out";

// Appends the entries of `node`, the value of one of the two keys. invalid_config names file, line, entry and cause.
Status read_zmq_tables(std::string_view key, const toml::node& node, const std::string& path,
                       std::vector<gateway::ZmqEntry>& entries);

}  // namespace sedge::node
