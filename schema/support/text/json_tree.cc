#include "schema/support/text/json_tree.h"

#include <algorithm>
#include <climits>
#include <nlohmann/json.hpp>
#include <utility>

#include "schema/support/format.h"
#include "schema/support/utf8.h"

namespace sedge {
namespace {

class JsonTreeBuilder final : public nlohmann::json_sax<nlohmann::json> {
  public:
    using Kind = JsonNode::Kind;

    explicit JsonTreeBuilder(std::size_t max_nodes) : max_nodes_(max_nodes) {}

    bool null() override { return add(Kind::null, "null"); }
    bool boolean(bool value) override { return add(Kind::boolean, value ? "true" : "false"); }
    bool number_integer(number_integer_t value) override { return add(Kind::number, std::to_string(value)); }
    bool number_unsigned(number_unsigned_t value) override { return add(Kind::number, std::to_string(value)); }
    bool number_float(number_float_t, const string_t& text) override { return add(Kind::number, text); }
    bool string(string_t& text) override { return add(Kind::string, std::move(text)); }
    bool binary(binary_t&) override { return false; }
    bool start_object(std::size_t) override { return begin_nested(Kind::object); }
    bool end_object() override { return end_nested(); }
    bool start_array(std::size_t) override { return begin_nested(Kind::array); }
    bool end_array() override { return end_nested(); }

    bool key(string_t& name) override {
        name_ = std::move(name);
        return true;
    }

    bool parse_error(std::size_t position, const std::string&, const nlohmann::json::exception& error) override {
        // "[json.exception...] parse error at ...: syntax error while parsing value - CAUSE; last read: '...'"
        std::string_view cause = error.what();
        cause = cause.substr(0, cause.find("; last read"));
        const std::size_t dash = cause.find(" - ");
        cause.remove_prefix(dash != std::string_view::npos ? dash + 3 : cause.find("] ") + 2);
        error_ = formatted("is not JSON at byte {}: {}", position, std::string(cause.substr(0, kMostCauseBytes)));
        return false;
    }

    JsonNode take_root() { return std::move(open_.front().children.front()); }
    const std::string& error() const { return error_; }

  private:
    static constexpr std::size_t kMostCauseBytes = 120, kUsualMembers = 8;

    bool add(Kind kind, std::string text) {
        open_.back().children.push_back({kind, std::exchange(name_, {}), std::move(text), {}});
        return count_node();
    }

    bool count_node() {
        if (++nodes_ > max_nodes_) error_ = formatted("has more than {} JSON values", max_nodes_);
        return error_.empty();
    }

    bool begin_nested(Kind kind) {
        open_.push_back({kind, std::exchange(name_, {}), {}, {}});
        if (kind == Kind::object && nodes_ < kUsualMembers) open_.back().children.reserve(kUsualMembers);
        if (open_.size() - 1 > kMaxJsonDepth) error_ = formatted("nests JSON deeper than {} levels", kMaxJsonDepth);
        return count_node();
    }

    bool end_nested() {
        JsonNode node = std::move(open_.back());
        open_.pop_back();
        open_.back().children.push_back(std::move(node));
        return true;
    }

    const std::size_t max_nodes_;
    std::size_t nodes_ = 0;
    std::vector<JsonNode> open_ = std::vector<JsonNode>(1);  // the first one only holds the root
    std::string name_;
    std::string error_;
};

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

// Otherwise the library's lexer makes a call for each byte.
[[gnu::flatten]] Result<JsonNode> parse_json(std::string_view text, std::size_t max_nodes) {
    // The library takes a zero byte for the end of its input, and would ignore the rest.
    if (const std::size_t zero = text.find('\0'); zero != std::string_view::npos)
        return Status{ErrorCode::bad_request, formatted("is not JSON at byte {}: a zero byte", zero + 1)};
    JsonTreeBuilder builder(max_nodes);
    if (!nlohmann::json::sax_parse(text.begin(), text.end(), &builder))
        return Status{ErrorCode::bad_request, is_utf8(as_bytes(text)) ? builder.error() : not_utf8(false)};
    return builder.take_root();
}

std::string compact_json(const JsonNode& node) {
    std::string out;
    append_compact_json(node, out);
    return out;
}

}  // namespace sedge
