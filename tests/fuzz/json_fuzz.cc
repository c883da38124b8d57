// Any bytes as a line of JSON input for `sedge produce`.
#include "client/cli/input/json_record.h"
#include "client/cli/output/json_output.h"
#include "schema/support/text/base64.h"
#include "schema/support/text/json_tree.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

namespace {

void check_tree(std::string_view text) {
    const auto tree = parse_json(text);
    if (!tree.ok()) {
        fuzz_require(!tree.status().message.empty(), "an error names its cause");
        return;
    }
    const std::string compact = compact_json(*tree);
    const auto whole = parse_json(text, SIZE_MAX, [](std::size_t depth, auto) { return depth % 2 == 1; });
    fuzz_require(whole.ok() && compact_json(*whole) == compact, "what is kept whole is the same compact JSON");
    const auto again = parse_json(compact);
    fuzz_require(again.ok() && compact_json(*again) == compact, "compact JSON parses to the same document");
}

std::optional<ByteView> view_of(const std::optional<std::string>& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
}

void check_record(std::string_view line) {
    const auto record = cli::parse_json_record(line);
    if (!record.ok()) {
        fuzz_require(!record.status().message.empty(), "an error names its cause");
        return;
    }
    ConsumerRecord consumed;
    consumed.timestamp_ms = record->timestamp_ms.value_or(0);
    consumed.key = view_of(record->key);
    consumed.value = view_of(record->value);
    consumed.headers = header_views(*record);
    std::string printed;
    cli::append_json(consumed, printed);
    const auto again = cli::parse_json_record(printed);
    fuzz_require(again.ok() && again->key == record->key && again->value == record->value &&
                     again->headers == record->headers && again->timestamp_ms == consumed.timestamp_ms,
                 "what `sedge consume --json` prints is read back as the same record");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text = as_text(fuzz_bytes(data, size));
    check_tree(text);
    check_record(text);
    static_cast<void>(decode_base64(text));
    return 0;
}
