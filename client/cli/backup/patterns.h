// The --topic option of a backup or a restore.
#pragma once

#include <string>
#include <vector>

#include "schema/status.h"

namespace sedge::cli::backup {

// Patterns are those of the shell: `*`, `?` and `[...]`. Without patterns every name matches.
bool matches_any(const std::vector<std::string>& patterns, const std::string& name);
// Fails for a pattern that matches none of the names; `where` is "the mesh" or "the backup".
Status check_patterns(const std::vector<std::string>& patterns, const std::vector<std::string>& names,
                      std::string_view where);

}  // namespace sedge::cli::backup
