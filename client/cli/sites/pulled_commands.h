// At a hub: how far a site has fetched its commands. The site's uplink notes that within seconds.
#pragma once

#include <cstdint>
#include <string>

#include "client/cli/backup/mesh_calls.h"

namespace sedge::cli {

// The site has stored its commands below this offset of the hub's topic.
Result<Offset> pulled_until(backup::MeshCalls& calls, const std::string& site, PartitionIndex partition);
Result<std::uint64_t> count_waiting_commands(backup::MeshCalls& calls, const std::string& site);

}  // namespace sedge::cli
