#include "client/cli/input/json_record.h"

#include "client/cli/clocks.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/line_splitter.h"

namespace sedge::cli {

Result<JsonRecord> parse_json_record(std::string_view line) {
    const std::string shape = "each line must be one JSON object (`jq -c` writes that), or the input one array of them";
    const auto root = parse_json(line, SIZE_MAX, [](std::size_t depth, std::string_view name) {
        return depth == 1 && (name == "value" || name.empty());
    });
    if (!root.ok()) return Status{ErrorCode::bad_request, "it " + root.status().message + "; " + shape};
    if (root->kind != JsonNode::Kind::object) return Status{ErrorCode::bad_request, shape};
    return record_from_json(*root, unix_time_ms(), "to publish each line as it is, leave out --input json");
}

bool opens_json_document(std::string_view line) {
    line = trimmed(without_byte_order_marks(line));
    if (line == "[" || line == "{") return true;
    if (line.starts_with('{')) return line.ends_with('[') && line.find("\"records\"") != std::string_view::npos;
    return line.starts_with('[') && trimmed(line.substr(1)).starts_with('{') && !line.ends_with(']');
}

std::optional<std::deque<std::string>> split_json_list(std::string_view text) {
    text = trimmed(without_byte_order_marks(text));
    // Most lines are single records, and should not be parsed twice.
    if (!text.starts_with('[') && text.find("\"records\"") == std::string_view::npos) return std::nullopt;
    const auto document = parse_json(text, SIZE_MAX, [](std::size_t depth, std::string_view name) {
        return depth > 1 || (depth == 1 && name != "records");
    });
    if (!document.ok() || records_in(*document).data() == &*document) return std::nullopt;
    std::deque<std::string> lines;
    for (const JsonNode& record : records_in(*document)) lines.push_back(compact_json(record));
    return lines;
}

}  // namespace sedge::cli
