#include "client/cli/csv/csv_format.h"

#include <algorithm>
#include <array>

#include "client/cli/csv/cell_scanner.h"
#include "client/cli/csv/csv_rows.h"
#include "client/cli/csv/spelled_number.h"
#include "schema/support/quantity.h"
#include "schema/support/text/base64.h"
#include "schema/support/text/iso_time.h"
#include "schema/support/text/msgpack_tree.h"
#include "schema/support/utf8.h"

namespace sedge::cli::csv {
namespace {

// Some spreadsheets skip spaces first, and take the full-width signs too.
bool could_be_formula(std::string_view text) {
    constexpr std::array<std::string_view, 8> kSigns{"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
    const std::string_view bare = without_spaces(text);
    if (text.starts_with('\t') || text.starts_with('\r')) return true;
    return std::ranges::any_of(kSigns, [&](auto sign) { return CellScanner(bare).take(sign); }) &&
           !json_number(bare, DecimalMark::point);
}

bool is_text(ByteView bytes) { return is_utf8(bytes) && as_text(bytes).find('\0') == std::string_view::npos; }

bool is_container(const Result<JsonNode>& node) {
    return node.ok() && (node->kind == JsonNode::Kind::object || node->kind == JsonNode::Kind::array);
}

void append_bytes(ByteView bytes, std::string& out) {
    if (is_text(bytes)) return append_cell(as_text(bytes), out);
    out.append(kBase64Prefix).append(to_base64(bytes));
}

void append_node(const JsonNode& node, std::string& out) {
    if (node.kind == JsonNode::Kind::string) return append_bytes(as_bytes(node.text), out);
    if (node.kind == JsonNode::Kind::number) return void(out += node.text);
    if (node.kind != JsonNode::Kind::null) append_cell(compact_json(node), out);
}

// A name may itself contain dots.
const JsonNode* find_field(const JsonNode& node, std::string_view path) {
    for (std::size_t i = 0; i < node.children.size(); ++i) {
        const JsonNode& child = node.children[i];
        const std::string place = node.kind == JsonNode::Kind::array ? std::to_string(i) : std::string();
        const std::string_view name = place.empty() ? child.name : place;
        if (path == name) return &child;
        if (!path.starts_with(name) || path[name.size()] != '.') continue;
        if (const JsonNode* found = find_field(child, path.substr(name.size() + 1))) return found;
    }
    return nullptr;
}

}  // namespace

void append_cell(std::string_view text, std::string& out) {
    const bool is_guarded = could_be_formula(text);
    const auto needs_quotes = [](char each) {
        return each == ',' || each == ';' || each == '"' || each == '\t' || each == '\r' || each == '\n';
    };
    const bool is_quoted = std::ranges::any_of(text, needs_quotes) || text != without_spaces(text);
    if (is_quoted) out += '"';
    if (is_guarded) out += '\'';
    for (std::size_t quote = 0; (quote = text.find('"')) != std::string_view::npos; text.remove_prefix(quote + 1))
        out.append(text.substr(0, quote + 1)).append(1, '"');
    out += text;
    if (is_quoted) out += '"';
}

std::string CsvFormat::header() const {
    std::string row = fields_.empty() ? "time,topic,partition,offset,key,value" : "time,topic,partition,offset,key";
    for (const std::string& field : fields_) append_cell(field, row += ',');
    return row + '\n';
}

bool CsvFormat::append(const ConsumerRecord& record, std::string& out) const {
    out += format_iso_time_ms(record.timestamp_ms);
    append_cell(record.topic, out += ',');
    out.append(",").append(std::to_string(record.partition.value));
    out.append(",").append(std::to_string(record.offset.value));
    append_bytes(record.key.value_or(ByteView{}), out += ',');

    const ByteView value = record.value.value_or(ByteView{});
    const bool is_readable = is_text(value);
    if (fields_.empty() && (is_readable || !is_likely_msgpack(value))) {
        append_bytes(value, out += ',');
        out += '\n';
        return true;
    }
    const Result<JsonNode> tree = is_readable ? parse_json(as_text(value)) : parse_msgpack(value);
    if (fields_.empty()) is_container(tree) ? append_node(*tree, out += ',') : append_bytes(value, out += ',');
    for (const std::string& field : fields_) {
        out += ',';
        if (const JsonNode* node = is_container(tree) ? find_field(*tree, field) : nullptr) append_node(*node, out);
    }
    out += '\n';
    return fields_.empty() || !record.value || is_container(tree);
}

}  // namespace sedge::cli::csv
