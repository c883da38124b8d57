// Any bytes as text that a user typed: a size, a duration, a topic setting, or a name in a message.
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/support/utf8.h"
#include "schema/topics/topic_config.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    const std::string_view text = as_text(fuzz_bytes(data, size));
    const std::string shown = printable(text);
    fuzz_require(is_utf8(as_bytes(shown)) && is_printable(shown), "escaped text needs no more escaping");

    const std::size_t equals = text.find('=');
    const std::string_view value = text.substr(equals == std::string_view::npos ? 0 : equals + 1);
    const auto duration_ms = parse_duration_ms(value);
    fuzz_require(duration_ms.has_value() == duration_problem(value).empty(), "a refused duration has a cause");
    if (duration_ms) fuzz_require(parse_duration_ms(format_duration_ms(*duration_ms)) == duration_ms);
    const auto bytes = parse_size_bytes(value);
    fuzz_require(bytes.has_value() == size_problem(value).empty(), "a refused size has a cause");
    if (bytes) fuzz_require(parse_size_bytes(format_size_bytes(*bytes)) == bytes);

    node::TopicConfig config;
    if (!node::set_config(config, text.substr(0, equals), value).ok()) {
        fuzz_require(config == node::TopicConfig{}, "a refused setting changes nothing");
    }
    return 0;
}
