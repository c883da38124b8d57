// The options for the HTTP API and for TLS, for the table in config_options.cc.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/io/config/config.h"

namespace sedge::node {

Status set_http_api(NodeConfig& config, std::string_view value);
std::string show_http_api(const NodeConfig& config);
Status set_http_monitoring(NodeConfig& config, std::string_view value);
std::string show_http_monitoring(const NodeConfig& config);
Status add_http_host(NodeConfig& config, std::string_view value);
std::string show_http_hosts(const NodeConfig& config);

template <std::string TlsFiles::* File>
Status set_tls_file(NodeConfig& config, std::string_view path) {
    config.tls_files.*File = path;
    return {};
}

// When all options are set: loads the TLS files, so that --check and a reload find a bad one.
Status load_tls(NodeConfig& config, std::vector<std::string>& warnings);

// The configured policy, completed with what follows from other options.
gateway::HttpPolicy http_policy_of(const NodeConfig& config, const std::string& node_name);

}  // namespace sedge::node
