#include "client/cli/input/json_record.h"

#include "client/cli/clocks.h"

namespace sedge::cli {

Result<JsonRecord> parse_json_record(std::string_view line) {
    const std::string shape = "each line must be one JSON object (`jq -c` writes that)";
    const auto root = parse_json(line);
    if (!root.ok()) return Status{ErrorCode::bad_request, "not JSON " + root.status().message + "; " + shape};
    if (root->kind != JsonNode::Kind::object) return Status{ErrorCode::bad_request, shape};
    return record_from_json(*root, unix_time_ms(), "to publish each line as it is, leave out --input json");
}

}  // namespace sedge::cli
