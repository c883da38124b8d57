// `sedged --probe` and `--ready`: the checks for a container or a box that has no HTTP client.
#pragma once

#include "node/io/config/config.h"

namespace sedge::node {

// Ok if the node with this configuration, on this machine, responds to `path` with 200 within a few seconds.
Status probe_health(const NodeConfig& config, const std::string& path);

}  // namespace sedge::node
