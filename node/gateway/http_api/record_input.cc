#include "node/gateway/http_api/record_input.h"

#include <algorithm>

#include "node/gateway/http_api/http_limits.h"
#include "schema/limits.h"
#include "schema/text/ascii.h"
#include "schema/util/quantity.h"
#include "schema/util/utf8.h"

namespace sedge::gateway {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::string_view take_line(std::string_view& text) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

class RecordCollector {
  public:
    RecordCollector(const RecordInput& input, std::uint64_t wall_ms) : input_(input), wall_ms_(wall_ms) {}

    Status add_value(std::string value) { return add({std::nullopt, std::move(value), {}, std::nullopt}); }
    Status add_lines(std::string_view text);
    Status add_json(std::string_view text);
    std::vector<JsonRecord> take() { return std::move(records_); }

  private:
    Status add(JsonRecord record);
    Status add_document(const JsonNode& document);
    Status add_object(const JsonNode& node);
    Status refuse_record(const std::string& why) const {
        return {ErrorCode::bad_request, "record " + std::to_string(records_.size() + 1) + ": " + why};
    }

    const RecordInput& input_;
    const std::uint64_t wall_ms_;
    std::vector<JsonRecord> records_;
    std::size_t bytes_ = 0;
};

Status RecordCollector::add(JsonRecord record) {
    if (!record.key) record.key = input_.key;
    record.headers.insert(record.headers.end(), input_.headers.begin(), input_.headers.end());
    if (record.headers.size() > limits::kMaxRecordHeaders) {
        return refuse_record("a record has at most " + std::to_string(limits::kMaxRecordHeaders) + " headers");
    }
    // The query's key and headers are copied into every record, so the size of the body is no bound.
    bytes_ += (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
    for (const auto& header : record.headers)
        bytes_ += sizeof header + header.first.size() + (header.second ? header.second->size() : 0);
    if (records_.size() == http_limits::kMaxRecords || bytes_ > 2 * http_limits::kMaxBodyBytes) {
        return {ErrorCode::record_too_large, "a request has at most " + std::to_string(http_limits::kMaxRecords) +
                                                 " records, of " + format_size_bytes(2 * http_limits::kMaxBodyBytes) +
                                                 " with their keys and headers; send several requests"};
    }
    records_.push_back(std::move(record));
    return {};
}

Status RecordCollector::add_lines(std::string_view text) {
    if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    Status status;
    while (status.ok() && !text.empty()) status = add_value(std::string(take_line(text)));
    return status;
}

// The text is one document, or else one document per line.
Status RecordCollector::add_json(std::string_view text) {
    const auto whole = parse_json(text, http_limits::kMaxJsonValues);
    if (whole.ok()) return add_document(*whole);
    for (std::size_t number = 1; !text.empty(); ++number) {
        const std::string_view line = take_line(text);
        if (trimmed(line).empty()) continue;
        const auto document = parse_json(line, http_limits::kMaxJsonValues);
        if (!document.ok() && records_.empty()) break;
        if (!document.ok()) {
            return {ErrorCode::bad_request,
                    "line " + std::to_string(number) + " is not JSON " + document.status().message};
        }
        if (Status status = add_document(*document); !status.ok()) return status;
    }
    if (!records_.empty()) return {};
    return {ErrorCode::bad_request, "the body is not JSON " + whole.status().message};
}

// A record, an array of records, or an object with such an array in `records`, as a read returns it.
Status RecordCollector::add_document(const JsonNode& document) {
    const auto field = std::ranges::find(document.children, "records", &JsonNode::name);
    const JsonNode& list = field == document.children.end() ? document : *field;
    if (list.kind != JsonNode::Kind::array) return add_object(document);
    for (const JsonNode& each : list.children) {
        if (Status status = add_object(each); !status.ok()) return status;
    }
    return {};
}

Status RecordCollector::add_object(const JsonNode& node) {
    if (node.kind != JsonNode::Kind::object)
        return refuse_record(R"(must be an object, as {"key": "k", "value": "v"})");
    auto record = record_from_json(node, wall_ms_, "to store the body as it is, leave out input=json");
    return record.ok() ? add(std::move(*record)) : refuse_record(record.status().message);
}

}  // namespace

RecordInput read_record_input(Arguments& arguments) {
    RecordInput input;
    const std::string_view format = arguments.choice("input", {"raw", "lines", "json"});
    if (format != "raw") input.format = format == "lines" ? RecordInput::Format::lines : RecordInput::Format::json;
    if (const auto key = arguments.text("key")) input.key = *key;
    for (const std::string_view header : arguments.texts("header")) {
        const std::size_t equals = header.find('=');
        if (equals == 0 || equals == std::string_view::npos || !is_utf8(as_bytes(header.substr(0, equals)))) {
            arguments.refuse("header", "must be NAME=VALUE, with a name in UTF-8");
            break;
        }
        input.headers.emplace_back(header.substr(0, equals), header.substr(equals + 1));
    }
    return input;
}

Result<std::vector<JsonRecord>> parse_records(const RecordInput& input, std::string body, std::uint64_t wall_ms) {
    if (body.empty()) {
        return Status{ErrorCode::bad_request, "the body is empty; an empty or null value needs input=json"};
    }
    RecordCollector collector(input, wall_ms);
    const Status status = input.format == RecordInput::Format::raw     ? collector.add_value(std::move(body))
                          : input.format == RecordInput::Format::lines ? collector.add_lines(body)
                                                                       : collector.add_json(body);
    if (!status.ok()) return status;
    return collector.take();
}

}  // namespace sedge::gateway
