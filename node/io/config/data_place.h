// Whether the data directory is a place for records.
#pragma once

#include <string>

#include "schema/status.h"

namespace sedge::node {

// invalid_config if the directory or its journal is on tmpfs or ramfs, or would be once it is made.
Status check_outlasts_reboot(const std::string& path);

}  // namespace sedge::node
