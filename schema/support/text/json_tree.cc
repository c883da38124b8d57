#include "schema/support/text/json_tree.h"

#include <rapidjson/error/en.h>
#include <rapidjson/reader.h>

#include <algorithm>
#include <array>
#include <climits>
#include <nlohmann/json.hpp>
#include <utility>

#include "schema/support/format.h"
#include "schema/support/text/ascii.h"
#include "schema/support/utf8.h"

namespace sedge {
namespace {

// NOLINTBEGIN(readability-identifier-naming): RapidJSON names the methods
class JsonTreeBuilder : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, JsonTreeBuilder> {
  public:
    using Kind = JsonNode::Kind;
    using Size = rapidjson::SizeType;

    JsonTreeBuilder(JsonNode& root, std::size_t max_nodes, bool has_escapes)
        : root_(root), max_nodes_(max_nodes), has_escapes_(has_escapes) {}

    bool Null() { return add(Kind::null, "null") != nullptr; }
    bool Bool(bool value) { return add(Kind::boolean, value ? "true" : "false") != nullptr; }
    bool RawNumber(const char* text, Size size, bool) { return add(Kind::number, {text, size}) != nullptr; }
    bool String(const char* text, Size size, bool) {
        return is_whole({text, size}) && add(Kind::string, {text, size}) != nullptr;
    }
    bool Key(const char* text, Size size, bool) { return is_whole(name_ = {text, size}); }
    bool StartObject() { return begin_nested(Kind::object); }
    bool StartArray() { return begin_nested(Kind::array); }
    bool EndObject(Size) { return end_nested(); }
    bool EndArray(Size) { return end_nested(); }
    // NOLINTEND(readability-identifier-naming)

    // Why it has ended the parse, if it has.
    const std::string& error() const { return error_; }

  private:
    static constexpr std::size_t kUsualMembers = 8;

    // The library turns the escape of a lone low surrogate into bytes that are not UTF-8.
    bool is_whole(std::string_view text) {
        if (has_escapes_ && !is_utf8(as_bytes(text))) error_ = "has half of a surrogate pair in a JSON string";
        return error_.empty();
    }

    JsonNode* add(Kind kind, std::string_view text) {
        if (++nodes_ > max_nodes_) {
            error_ = formatted("has more than {} JSON values", max_nodes_);
            return nullptr;
        }
        if (depth_ == 0) return &(root_ = {kind, {}, std::string(text), {}});
        JsonNode& node = open_[depth_ - 1]->children.emplace_back();
        node.kind = kind;
        node.name.append(std::exchange(name_, {}));
        node.text.append(text);
        return &node;
    }

    bool begin_nested(Kind kind) {
        if (depth_ == kMaxJsonDepth) error_ = formatted("nests JSON deeper than {} levels", kMaxJsonDepth);
        JsonNode* node = error_.empty() ? add(kind, {}) : nullptr;
        if (node == nullptr) return false;
        if (kind == Kind::object && nodes_ <= kUsualMembers) node->children.reserve(kUsualMembers);
        open_[depth_++] = node;
        return true;
    }

    bool end_nested() { return depth_-- != 0; }

    JsonNode& root_;
    const std::size_t max_nodes_;
    const bool has_escapes_;
    std::size_t nodes_ = 0, depth_ = 0;
    std::array<JsonNode*, kMaxJsonDepth> open_;  // only the innermost one gets children, so the others stay in place
    std::string_view name_;
    std::string error_;
};

// "Invalid value." becomes "invalid value".
std::string cause_of(rapidjson::ParseErrorCode code) {
    const std::string_view sentence = rapidjson::GetParseError_En(code);
    return lower_case(sentence.substr(0, sentence.size() - 1));
}

}  // namespace

// The library's writer needs a node of its own for each string, which takes longer than the escaping.
void append_json_string(std::string_view text, std::string& out) {
    const std::size_t start = out.size();
    bool is_usual = is_utf8(as_bytes(text));
    out.resize_and_overwrite(start + 2 * text.size() + 2, [&](char* begin, std::size_t) {
        char* end = begin + start;
        unsigned char least = UCHAR_MAX;
        *end++ = '"';
        for (const char each : text) {
            *end = '\\';
            end += each == '"' || each == '\\' ? 1 : 0;
            *end++ = each;
            least = std::min(least, static_cast<unsigned char>(each));
        }
        *end++ = '"';
        is_usual = is_usual && least >= ' ';
        return is_usual ? static_cast<std::size_t>(end - begin) : start;
    });
    if (!is_usual) out += nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void append_compact_json(const JsonNode& node, std::string& out) {
    if (node.kind == JsonNode::Kind::string) return append_json_string(node.text, out);
    const bool is_object = node.kind == JsonNode::Kind::object;
    if (!is_object && node.kind != JsonNode::Kind::array) return void(out += node.text);
    out += is_object ? '{' : '[';
    for (const JsonNode& child : node.children) {
        if (&child != &node.children.front()) out += ',';
        if (is_object) append_json_string(child.name, out);
        if (is_object) out += ':';
        append_compact_json(child, out);
    }
    out += is_object ? '}' : ']';
}

// Otherwise the library's parser makes several calls for each value.
[[gnu::flatten]] Result<JsonNode> parse_json(std::string_view text, std::size_t max_nodes) {
    // The library takes a zero byte for the end of its input, and would ignore the rest.
    if (const std::size_t zero = text.find('\0'); zero != std::string_view::npos)
        return Status{ErrorCode::bad_request, formatted("is not JSON at byte {}: a zero byte", zero + 1)};
    if (!is_utf8(as_bytes(text))) return Status{ErrorCode::bad_request, not_utf8(false)};
    const std::size_t skipped = text.starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0;
    std::string unescaped(text.substr(skipped));
    rapidjson::InsituStringStream input(unescaped.data());
    JsonNode root;
    JsonTreeBuilder builder(root, max_nodes, text.contains('\\'));
    const rapidjson::ParseResult result =
        rapidjson::Reader().Parse<rapidjson::kParseInsituFlag | rapidjson::kParseNumbersAsStringsFlag>(input, builder);
    if (result) return root;
    if (!builder.error().empty()) return Status{ErrorCode::bad_request, builder.error()};
    return Status{ErrorCode::bad_request,
                  formatted("is not JSON at byte {}: {}", skipped + result.Offset() + 1, cause_of(result.Code()))};
}

std::string compact_json(const JsonNode& node) {
    std::string out;
    append_compact_json(node, out);
    return out;
}

}  // namespace sedge
