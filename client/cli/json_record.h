// Reads a record from a line that `sedge consume --json` has printed, or that was written in the same shape.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/status.h"

namespace sedge::cli {

struct JsonRecord {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::vector<std::pair<std::string, std::string>> headers;
    std::optional<std::uint64_t> timestamp_ms;
};

// Fields: key or key_base64; value or value_base64 (required; null is a tombstone); headers; header_list, which takes
// precedence over headers; timestamp_ms, or timestamp in any spelling of parse_time(). A key or value that is not a
// string is stored as its JSON text. topic, partition and offset are ignored. Any other field is an error, so that
// no data is dropped silently.
Result<JsonRecord> parse_json_record(std::string_view line);

// Standard or URL-safe alphabet, with or without padding; nullopt if the text is not base64.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace sedge::cli
