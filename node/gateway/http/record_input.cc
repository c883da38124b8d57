#include "node/gateway/http/record_input.h"

#include "node/gateway/http/http_limits.h"
#include "schema/limits.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"
#include "schema/support/text/escapes.h"
#include "schema/support/text/line_splitter.h"
#include "schema/support/utf8.h"

namespace sedge::gateway {
namespace {

Result<JsonNode> parse_as_one_document(LineSplitter lines) {
    std::string_view text;
    if (lines.next(text) == LineSplitter::Next::line) {
        lines.join_rest(text);
        lines.next(text);
    }
    return parse_json(text, http_limits::kMaxJsonValues);
}

class RecordCollector {
  public:
    RecordCollector(const RecordInput& input, std::uint64_t wall_ms) : input_(input), wall_ms_(wall_ms) {}

    Status add_value(std::string value) { return add({std::nullopt, std::move(value), {}, std::nullopt}); }
    Status add_text(std::string_view body);
    ParsedRecords take() { return {std::move(records_), std::move(note_)}; }

  private:
    Status add(JsonRecord record);
    Status add_lines(LineSplitter& lines);
    Status add_json(LineSplitter& lines);
    void note_line_ends(const LineSplitter& lines, std::string_view line);
    Status add_document(const JsonNode& document);
    Status add_object(const JsonNode& node);
    Status refuse_record(const std::string& why) const {
        return {ErrorCode::bad_request, formatted("record {}: {}", records_.size() + 1, why)};
    }

    const RecordInput& input_;
    const std::uint64_t wall_ms_;
    std::vector<JsonRecord> records_;
    std::string note_;
    std::size_t bytes_ = 0;
};

Status RecordCollector::add(JsonRecord record) {
    if (!record.key) record.key = input_.key;
    record.headers.insert(record.headers.end(), input_.headers.begin(), input_.headers.end());
    if (record.headers.size() > limits::kMaxVersion2Headers) {
        return refuse_record(formatted("a record has at most {} headers", limits::kMaxVersion2Headers));
    }
    // The query's key and headers are copied into every record, so the size of the body is no bound.
    bytes_ += (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
    for (const auto& header : record.headers)
        bytes_ += sizeof header + header.first.size() + (header.second ? header.second->size() : 0);
    if (records_.size() == http_limits::kMaxRecords || bytes_ > 2 * http_limits::kMaxBodyBytes) {
        return {ErrorCode::record_too_large,
                formatted("a request has at most {} records, of {} with their keys and headers; send several requests",
                          http_limits::kMaxRecords, format_size_bytes(2 * http_limits::kMaxBodyBytes))};
    }
    records_.push_back(std::move(record));
    return {};
}

Status RecordCollector::add_text(std::string_view body) {
    LineSplitter lines(SIZE_MAX, input_.delimiter.value_or("\n"));
    lines.append(without_byte_order_marks(body));
    lines.finish();
    if (lines.is_utf16()) return {ErrorCode::bad_request, "line 1 " + not_utf8(true)};
    Status status = input_.format == RecordInput::Format::lines ? add_lines(lines) : add_json(lines);
    if (!status.ok() && !note_.empty()) status.message += "; " + note_;
    return status;
}

void RecordCollector::note_line_ends(const LineSplitter& lines, std::string_view line) {
    const std::string end = lines.has_seen_delimiter() ? std::string() : inner_line_end(line);
    if (!end.empty())
        note_ = "the body has no delimiter, so it is one record; if its lines end in " + end + ", use delimiter=" + end;
}

Status RecordCollector::add_lines(LineSplitter& lines) {
    Status status;
    for (std::string_view line; status.ok() && lines.next(line) == LineSplitter::Next::line;) {
        note_line_ends(lines, line);
        if (!input_.delimiter && line.ends_with('\r')) line.remove_suffix(1);
        status = add_value(std::string(line));
    }
    return status;
}

// The text is one document, or else one document per line.
Status RecordCollector::add_json(LineSplitter& lines) {
    const auto whole = parse_as_one_document(lines);
    if (whole.ok()) return add_document(*whole);
    std::string_view line;
    for (std::size_t number = 1; lines.next(line) == LineSplitter::Next::line; ++number) {
        line = without_byte_order_marks(line);
        if (is_blank_line(line)) continue;
        note_line_ends(lines, line);
        const auto document = parse_json(line, http_limits::kMaxJsonValues);
        if (!document.ok() && records_.empty()) break;
        if (!document.ok()) {
            return {ErrorCode::bad_request, formatted("line {} {}", number, document.status().message)};
        }
        if (Status status = add_document(*document); !status.ok()) return status;
    }
    if (!records_.empty()) return {};
    return {ErrorCode::bad_request, "the body " + whole.status().message};
}

Status RecordCollector::add_document(const JsonNode& document) {
    for (const JsonNode& each : records_in(document)) {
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
    if (const auto delimiter = arguments.text("delimiter")) {
        input.delimiter = unescaped_delimiter(*delimiter);
        if (format == "raw") arguments.refuse("delimiter", "needs input=lines or input=json");
        if (delimiter->empty() || input.delimiter->size() > http_limits::kMaxDelimiterBytes)
            arguments.refuse("delimiter",
                             formatted("must have 1 to {} bytes, such as \\r", http_limits::kMaxDelimiterBytes));
    }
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

Result<ParsedRecords> parse_records(const RecordInput& input, std::string body, std::uint64_t wall_ms) {
    if (body.empty()) {
        return Status{ErrorCode::bad_request, "the body is empty; an empty or null value needs input=json"};
    }
    RecordCollector collector(input, wall_ms);
    const Status status =
        input.format == RecordInput::Format::raw ? collector.add_value(std::move(body)) : collector.add_text(body);
    if (!status.ok()) return status;
    return collector.take();
}

}  // namespace sedge::gateway
