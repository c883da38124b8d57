// A JSON document as a tree that keeps what a general JSON library normalises away: the digits of each number as they
// were written, the order of an object's members, and repeated names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge {

inline constexpr std::size_t kMaxJsonDepth = 128;

struct JsonNode {
    enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

    Kind kind = Kind::null;
    std::string name;  // if the node is a member of an object
    std::string text;  // a string's content, or the spelling of a number, true, false or null
    std::vector<JsonNode> children;
};

// Whether an object or array becomes one node, whose `text` is its compact JSON. The root has the depth 0.
using IsKeptWhole = bool (*)(std::size_t depth, std::string_view name);

// A node takes about 100 bytes, so a caller that does not trust the text limits their number.
Result<JsonNode> parse_json(std::string_view text, std::size_t max_nodes = SIZE_MAX,
                            IsKeptWhole is_kept_whole = nullptr);
// The node as JSON without spaces.
std::string compact_json(const JsonNode& node);
void append_compact_json(const JsonNode& node, std::string& out);
// In quotes. What is not UTF-8 becomes U+FFFD.
void append_json_string(std::string_view text, std::string& out);

}  // namespace sedge
