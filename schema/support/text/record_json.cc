#include "schema/support/text/record_json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "schema/support/text/base64.h"
#include "schema/support/text/json_tree.h"
#include "schema/support/utf8.h"

namespace sedge {
namespace {

// `start` is all that precedes the number.
void append_json_number(std::string_view start, std::uint64_t number, std::string& out) {
    std::array<char, 20> digits{};
    const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
    out.append(start).append(digits.data(), static_cast<std::size_t>(end - digits.data()));
}

// What is not text goes into a field whose name ends in "_base64".
bool is_binary(const std::optional<ByteView>& bytes) { return bytes && !is_utf8(*bytes); }

void append_json_bytes(const std::optional<ByteView>& bytes, bool as_base64, std::string& out) {
    if (!bytes) return void(out += "null");
    if (!as_base64) return append_json_string(as_text(*bytes), out);
    out.append(1, '"').append(to_base64(*bytes)).append(1, '"');
}

// `start` ends with the field's name, and lacks its closing quote.
void append_bytes_field(std::string_view start, const std::optional<ByteView>& bytes, std::string& out) {
    const bool as_base64 = is_binary(bytes);
    append_json_bytes(bytes, as_base64, out.append(start).append(as_base64 ? "_base64\":" : "\":"));
}

std::optional<ByteView> header_value(const RecordHeader& header) {
    return header.is_nil ? std::nullopt : std::optional(header.value);
}

// The values of a repeated name make an array.
void append_header_object(const std::vector<RecordHeader>& headers, std::string& out) {
    struct Field {
        std::string name, values;
        bool is_array = false;
    };
    std::vector<Field> fields;
    fields.reserve(headers.size());
    for (const RecordHeader& header : headers) {
        const bool as_base64 = is_binary(header_value(header));
        std::string name = std::string(header.name).append(as_base64 ? "_base64" : "");
        const auto known = std::ranges::find(fields, name, &Field::name);
        const bool is_repeated = known != fields.end();
        Field& field = is_repeated ? *known : fields.emplace_back(Field{std::move(name), {}});
        field.is_array = is_repeated;
        append_json_bytes(header_value(header), as_base64, field.values.append(is_repeated ? "," : ""));
    }
    out += R"(,"headers":{)";
    for (const Field& each : fields) {
        if (&each != &fields.front()) out += ',';
        append_json_string(each.name, out);
        out.append(each.is_array ? ":[" : ":").append(each.values).append(each.is_array ? "]" : "");
    }
    out += '}';
}

// An object shows neither the order of repeated names, nor whether "a_base64" is the header "a".
bool needs_header_list(const std::vector<RecordHeader>& headers) {
    return std::ranges::any_of(headers, [&headers](const RecordHeader& each) {
        return each.name.ends_with("_base64") || std::ranges::count(headers, each.name, &RecordHeader::name) > 1;
    });
}

void append_header_list(const std::vector<RecordHeader>& headers, std::string& out) {
    for (const RecordHeader& each : headers) {
        append_json_string(each.name,
                           out += &each == &headers.front() ? R"(,"header_list":[{"name":)" : R"(,{"name":)");
        append_bytes_field(R"(,"value)", header_value(each), out);
        out += '}';
    }
    out += ']';
}

void append_json_place(std::string_view topic, PartitionIndex partition, Offset offset, std::string& out) {
    append_json_string(topic, out += R"("topic":)");
    append_json_number(R"(,"partition":)", partition.value, out);
    append_json_number(R"(,"offset":)", offset.value, out);
}

}  // namespace

void append_record_json(std::string_view topic, PartitionIndex partition, Offset offset, const RecordView& record,
                        const std::optional<RecordOrigin>& origin, std::string& out) {
    append_json_place(topic, partition, offset, out += '{');
    append_json_number(R"(,"timestamp_ms":)", record.timestamp_ms, out);
    append_bytes_field(R"(,"key)", record.key, out);
    append_bytes_field(R"(,"value)", record.value, out);
    append_header_object(record.headers, out);
    if (needs_header_list(record.headers)) append_header_list(record.headers, out);
    if (origin) {
        append_json_string(origin->mesh_id, out += R"(,"origin":{"mesh":)");
        append_json_place(origin->topic, origin->partition, origin->offset, out += ',');
        out += '}';
    }
    out += '}';
}

}  // namespace sedge
