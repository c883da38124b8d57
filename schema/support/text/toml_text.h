// What a TOML file must pass before it is parsed.
#pragma once

#include <string>
#include <string_view>

#include "schema/status.h"

namespace sedge {

// Returns invalid_config, with `path` and the line, for text that is not UTF-8, and for nesting so deep that the
// parser's stack might overflow.
Result<std::string_view> checked_toml(std::string_view bytes, const std::string& path);

}  // namespace sedge
