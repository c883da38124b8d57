// The zone that a user names.
#pragma once

#include "client/cli/csv/row_clock.h"

namespace sedge::cli::csv {

// "UTC", "+01:00", "local", or a name of the system's zone database such as "Europe/Oslo".
Result<ZoneRule> zone_called(const std::string& name);

}  // namespace sedge::cli::csv
