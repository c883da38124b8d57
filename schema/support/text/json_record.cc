#include "schema/support/text/json_record.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <span>

#include "schema/support/closest_name.h"
#include "schema/support/quantity.h"
#include "schema/support/text/base64.h"
#include "schema/support/text/json_tree.h"
#include "schema/support/text/parse_time.h"

namespace sedge {
namespace {

using JsonKind = JsonNode::Kind;

constexpr std::string_view kBase64Suffix = "_base64";
constexpr std::size_t kUsualFields = 8;

Status refuse_field(std::string_view name, const std::string& why) {
    return {ErrorCode::bad_request, "\"" + std::string(excerpt(name)) + "\" " + why};
}

std::string_view without_base64_suffix(std::string_view name) {
    return name.ends_with(kBase64Suffix) ? name.substr(0, name.size() - kBase64Suffix.size()) : name;
}

// `name` says whether the node holds base64.
Status read_bytes(std::string_view name, const JsonNode& node, std::optional<std::string>& bytes) {
    if (node.kind == JsonKind::null) return {};
    if (!name.ends_with(kBase64Suffix)) {
        bytes = node.kind == JsonKind::string ? node.text : compact_json(node);
        return {};
    }
    if (node.kind == JsonKind::string) bytes = decode_base64(node.text);
    return bytes ? Status{} : refuse_field(name, "is not base64");
}

Status add_json_header(std::string_view name, std::string_view field, const JsonNode& node, JsonRecord& record) {
    std::optional<std::string> value;
    if (Status status = read_bytes(field, node, value); !status.ok()) return status;
    record.headers.emplace_back(name, std::move(value));
    return {};
}

// [{"name": "unit", "value": "C"}]. Other Kafka tools say "key" for "name".
Status read_header_list(const JsonNode& list, JsonRecord& record) {
    const auto is_name = [](const JsonNode& node) {
        return (node.name == "name" || node.name == "key") && node.kind == JsonKind::string;
    };
    const auto is_value = [](const JsonNode& node) { return without_base64_suffix(node.name) == "value"; };
    for (const JsonNode& entry : list.children) {
        const auto name = std::ranges::find_if(entry.children, is_name);
        const auto value = std::ranges::find_if(entry.children, is_value);
        if (entry.children.size() != 2 || name == entry.children.end() || value == entry.children.end())
            return refuse_field(list.name, R"(is a list, so each entry must be {"name": ..., "value": ...})");
        if (Status status = add_json_header(name->text, value->name, *value, record); !status.ok()) return status;
    }
    return {};
}

// {"unit": "C", "repeated": ["a", "b"], "binary_base64": "/w=="}
Status read_headers(const JsonNode& headers, JsonRecord& record) {
    if (headers.kind == JsonKind::null) return {};
    if (headers.kind == JsonKind::array) return read_header_list(headers, record);
    if (headers.kind != JsonKind::object) return refuse_field(headers.name, R"(must be an object, as {"unit": "C"})");
    for (const JsonNode& header : headers.children) {
        const auto values = header.kind == JsonKind::array ? std::span(header.children) : std::span(&header, 1);
        for (const JsonNode& value : values) {
            Status status = add_json_header(without_base64_suffix(header.name), header.name, value, record);
            if (!status.ok()) return status;
        }
    }
    return {};
}

// Some JSON writers print every number as a float: 1740830400000.0, 1.7408304e+12.
std::string without_exponent(const std::string& number) {
    constexpr double kLargestTime = 1e19;
    double value = 0;
    if (parse_whole_number(number)) return number;
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
    const bool is_float = error == std::errc{} && end == number.data() + number.size();
    if (!is_float || !(value >= 0 && value < kLargestTime)) return number;
    if (value == std::floor(value)) return std::to_string(static_cast<std::uint64_t>(value));
    return std::to_string(value);
}

Status read_timestamp(const JsonNode& node, std::uint64_t now_ms, JsonRecord& record) {
    if (node.kind == JsonKind::null) return {};
    const std::string text = without_exponent(node.text);
    if (node.name == "timestamp") {
        const auto time = parse_time(text, now_ms);
        if (!time.ok()) return refuse_field(node.name, "is not a time: " + time.status().message);
        record.timestamp_ms = *time;
        return {};
    }
    record.timestamp_ms = parse_whole_number(text);
    if (record.timestamp_ms) return {};
    return refuse_field(node.name, R"(must be whole milliseconds since 1970; "timestamp" takes other spellings)");
}

Status refuse_unknown_field(const std::string& name, std::string_view advice) {
    constexpr std::string_view kFields[] = {"key",     "key_base64",  "value",        "value_base64",
                                            "headers", "header_list", "timestamp_ms", "timestamp"};
    const std::string meant(closest_name(name, kFields));
    const std::string hint = meant.empty() || meant == name ? std::string(advice) : "did you mean '" + meant + "'?";
    return refuse_field(name, "is not a field of a record (key, value, headers, timestamp_ms); " + hint);
}

}  // namespace

Result<JsonRecord> record_from_json(const JsonNode& object, std::uint64_t now_ms, std::string_view advice) {
    JsonRecord record;
    const JsonNode* headers = nullptr;
    std::vector<std::string_view> seen;  // an unknown name ends the loop
    seen.reserve(kUsualFields);
    for (const JsonNode& field : object.children) {
        const std::string_view name = field.name == "timestamp_ms" ? "timestamp" : without_base64_suffix(field.name);
        if (std::ranges::contains(seen, name)) return refuse_field(name, "is given twice");
        seen.push_back(name);
        Status status;
        if (name == "key" || name == "value")
            status = read_bytes(field.name, field, name == "key" ? record.key : record.value);
        else if (field.name == "timestamp" || field.name == "timestamp_ms")
            status = read_timestamp(field, now_ms, record);
        else if (field.name == "header_list" || field.name == "headers")
            headers = headers == nullptr || name == "header_list" ? &field : headers;
        else if (name != "topic" && name != "partition" && name != "offset" && name != "origin")
            status = refuse_unknown_field(field.name, advice);
        if (!status.ok()) return status;
    }
    if (!std::ranges::contains(seen, "value"))
        return refuse_field("value", R"(is missing; a tombstone has "value": null)");
    if (headers != nullptr)
        if (Status status = read_headers(*headers, record); !status.ok()) return status;
    return record;
}

std::span<const JsonNode> records_in(const JsonNode& document) {
    const auto field = std::ranges::find(document.children, "records", &JsonNode::name);
    const JsonNode& list = field == document.children.end() ? document : *field;
    return list.kind == JsonKind::array ? std::span(list.children) : std::span(&document, 1);
}

std::vector<RecordHeader> header_views(const JsonRecord& record) {
    std::vector<RecordHeader> views;
    views.reserve(record.headers.size());
    for (const auto& [name, value] : record.headers)
        views.push_back({name, value ? as_bytes(*value) : ByteView{}, !value});
    return views;
}

}  // namespace sedge
