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

    JsonTreeBuilder(JsonNode& root, std::size_t max_nodes, IsKeptWhole is_kept_whole, bool has_escapes)
        : root_(root), max_nodes_(max_nodes), is_kept_whole_(is_kept_whole), has_escapes_(has_escapes) {}

    bool Null() { return add_word(Kind::null, "null"); }
    bool Bool(bool value) { return add_word(Kind::boolean, value ? "true" : "false"); }
    bool RawNumber(const char* text, Size size, bool) { return add_word(Kind::number, {text, size}); }
    bool String(const char* text, Size size, bool) {
        if (whole_ != nullptr) append_string({text, size});
        return is_text({text, size}) && (whole_ != nullptr || add(Kind::string, {text, size}) != nullptr);
    }
    bool Key(const char* text, Size size, bool) {
        whole_ != nullptr ? void(append_string({text, size}) += ':') : void(name_ = {text, size});
        return is_text({text, size});
    }
    bool StartObject() { return begin_nested(Kind::object, '{'); }
    bool StartArray() { return begin_nested(Kind::array, '['); }
    bool EndObject(Size) { return end_nested('}'); }
    bool EndArray(Size) { return end_nested(']'); }
    // NOLINTEND(readability-identifier-naming)

    // Why it has ended the parse, if it has.
    const std::string& error() const { return error_; }

  private:
    static constexpr std::size_t kUsualMembers = 8, kUsualWholeBytes = 128;

    // The library turns the escape of a lone low surrogate into bytes that are not UTF-8.
    bool is_text(std::string_view text) {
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

    // The text of the node that is kept whole, ready for its next value or name.
    std::string& separated() {
        if (const char last = whole_->back(); last != '{' && last != '[' && last != ':') *whole_ += ',';
        return *whole_;
    }

    // Without escapes in the input, a string has nothing that needs one.
    std::string& append_string(std::string_view text) {
        has_escapes_ ? append_json_string(text, separated()) : void((separated() += '"').append(text) += '"');
        return *whole_;
    }

    bool add_word(Kind kind, std::string_view text) {
        return whole_ != nullptr ? !separated().append(text).empty() : add(kind, text) != nullptr;
    }

    bool begin_nested(Kind kind, char bracket) {
        if (depth_ == kMaxJsonDepth) error_ = formatted("nests JSON deeper than {} levels", kMaxJsonDepth);
        if (!error_.empty()) return false;
        if (whole_ != nullptr) {
            separated() += bracket;
        } else if (JsonNode* node = open_[depth_] = add(kind, {}); node == nullptr) {
            return false;
        } else if (is_kept_whole_ != nullptr && is_kept_whole_(depth_, node->name)) {
            if (nodes_ <= kUsualMembers) node->text.reserve(kUsualWholeBytes);
            whole_ = &(node->text += bracket);
            whole_depth_ = depth_;
        } else if (kind == Kind::object && nodes_ <= kUsualMembers) {
            node->children.reserve(kUsualMembers);
        }
        ++depth_;
        return true;
    }

    bool end_nested(char bracket) {
        if (whole_ != nullptr) *whole_ += bracket;
        if (--depth_ == whole_depth_) whole_ = nullptr;
        return true;
    }

    JsonNode& root_;
    const std::size_t max_nodes_;
    const IsKeptWhole is_kept_whole_;
    const bool has_escapes_;
    std::size_t nodes_ = 0, depth_ = 0, whole_depth_ = 0;
    std::string* whole_ = nullptr;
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
    if (!node.text.empty()) return void(out += node.text);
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
[[gnu::flatten]] Result<JsonNode> parse_json(std::string_view text, std::size_t max_nodes, IsKeptWhole is_kept_whole) {
    // The library takes a zero byte for the end of its input, and would ignore the rest.
    if (const std::size_t zero = text.find('\0'); zero != std::string_view::npos)
        return Status{ErrorCode::bad_request, formatted("is not JSON at byte {}: a zero byte", zero + 1)};
    if (!is_utf8(as_bytes(text))) return Status{ErrorCode::bad_request, not_utf8(false)};
    const std::size_t skipped = text.starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0;
    std::string unescaped(text.substr(skipped));
    rapidjson::InsituStringStream input(unescaped.data());
    JsonNode root;
    JsonTreeBuilder builder(root, max_nodes, is_kept_whole, text.contains('\\'));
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
