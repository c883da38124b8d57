// `sedged --probe`: the health check of a container that has no HTTP client.
#pragma once

#include "node/io/config/config.h"

namespace sedge::node {

// Ok if the node with this configuration, on this machine, responds to /healthz with 200 within a few seconds.
Status probe_health(const NodeConfig& config);

}  // namespace sedge::node
