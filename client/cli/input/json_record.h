// Reads a record from a line that `sedge consume --json` has printed, or that was written in the same shape.
#pragma once

#include <string_view>

#include "schema/text/json_record.h"

namespace sedge::cli {

Result<JsonRecord> parse_json_record(std::string_view line);

}  // namespace sedge::cli
