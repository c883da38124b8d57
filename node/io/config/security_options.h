// The options for keys, for the table in config_options.cc. Setting one reads its file, so that --check finds a bad
// file. An empty value means none.
#pragma once

#include <optional>
#include <string_view>

#include "node/io/config/config_options.h"

namespace sedge::node {

Status set_mesh_secret(NodeConfig& config, std::string_view path);
Status set_previous_mesh_secret(NodeConfig& config, std::string_view path);
Status add_admin_key(NodeConfig& config, std::string_view path);
void clear_admin_keys(NodeConfig& config);
Status set_allow_plain(NodeConfig& config, std::string_view value);

std::optional<ConfigConflict> find_security_conflict(const NodeConfig& config);

// True for "localhost" and for the addresses of loopback. Any other name may come to mean a network address.
bool names_this_machine(std::string_view host);

// A node without keys serves other machines only with `open`.
std::optional<ConfigConflict> find_unasked_listener(const NodeConfig& config);
Status check_unasked_entry(const gateway::ZmqEntry& entry, const NodeConfig& config);

}  // namespace sedge::node
