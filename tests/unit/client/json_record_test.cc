#include "client/cli/input/json_record.h"

#include <catch2/catch.hpp>
#include <random>

#include "client/cli/output/json_output.h"

namespace sedge::cli {
namespace {

using HeaderTexts = std::vector<std::pair<std::string, std::string>>;

JsonRecord must_parse(std::string_view line) {
    auto record = parse_json_record(line);
    INFO(line << (record.ok() ? "" : record.status().message));
    REQUIRE(record.ok());
    return std::move(*record);
}

TEST_CASE("a value that is not a string keeps its digits", "[json_record]") {
    CHECK(must_parse(R"({"value": 71.50})").value == "71.50");
    CHECK(must_parse(R"({"value": {"b": [123456789012345678901234, null], "a": "\n"}})").value ==
          R"({"b":[123456789012345678901234,null],"a":"\n"})");
    CHECK(must_parse(R"({"key": 7, "value": null})").key == "7");
}

TEST_CASE("timestamps and headers as other tools write them", "[json_record]") {
    for (const std::string field : {R"("timestamp_ms": 1.7408304e12)", R"("timestamp": 1740830400.0)",
                                    R"("timestamp": "2025-03-01T12:00:00Z")", R"("timestamp_ms": "1740830400000")"})
        CHECK(must_parse(R"({"value": "", )" + field + "}").timestamp_ms == 1'740'830'400'000);
    CHECK(must_parse(R"({"value": "", "headers": [{"key": "a", "value": "1"}]})").headers ==
          decltype(JsonRecord::headers){{"a", "1"}});
}

TEST_CASE("numbers keep their digits", "[json_record]") {
    CHECK(must_parse(R"({"value": [-0, 1.50, 1E+2, 123456789012345678901234567890]})").value ==
          "[-0,1.50,1E+2,123456789012345678901234567890]");
}

TEST_CASE("a line that would lose data is refused with its cause", "[json_record]") {
    const HeaderTexts refusals{{R"({"key": "a"})", "is missing"},
                               {R"({"vaule": "a"})", "did you mean 'value'"},
                               {R"({"value": "a", "unit": "C"})", "is not a field"},
                               {R"({"value": "a", "value_base64": "YQ=="})", "twice"},
                               {R"({"value_base64": "Y"})", "not base64"},
                               {R"({"value": "a", "timestamp_ms": -1})", "milliseconds"},
                               {R"({"value": "a"}{"value": "b"})", "one JSON object"},
                               {std::string(R"({"value": "a"})") + '\0' + "x", "zero byte"},
                               {R"({"value": "\udc00"})", "surrogate"},
                               {R"({"value": "\ud800"})", "surrogate"},
                               {R"({"value": [1,]})", "at byte 14: invalid value"},
                               {R"([{"value": "a"}])", "one JSON object"},
                               {std::string(100'000, '['), "deeper"}};
    for (const auto& [line, cause] : refusals) {
        const auto record = parse_json_record(line);
        REQUIRE_FALSE(record.ok());
        CHECK_THAT(record.status().message, Catch::Contains(cause));
    }
}

TEST_CASE("random records survive the way through JSON, and damaged lines do no harm", "[json_record]") {
    std::mt19937 random(21);
    const auto draw_bytes = [&] {
        std::string bytes(random() % 6, '\0');
        const unsigned range = random() % 2 == 0 ? 128 : 256;
        for (char& byte : bytes) byte = static_cast<char>(random() % range);
        return bytes;
    };
    const auto draw_field = [&] { return random() % 4 == 0 ? std::nullopt : std::optional(draw_bytes()); };
    const std::vector<std::string> names{"a", "b", "a_base64", ""};
    for (int round = 0; round < 1'000; ++round) {
        JsonRecord sent{draw_field(), draw_field(), {}, random()};
        while (random() % 3 != 0) sent.headers.emplace_back(names[random() % names.size()], draw_field());
        ConsumerRecord record;
        record.timestamp_ms = sent.timestamp_ms.value_or(0);
        if (sent.key) record.key = as_bytes(*sent.key);
        if (sent.value) record.value = as_bytes(*sent.value);
        record.headers = header_views(sent);
        std::string line;
        append_json(record, line);
        const JsonRecord back = must_parse(line);
        REQUIRE(std::tie(back.key, back.value, back.headers, back.timestamp_ms) ==
                std::tie(sent.key, sent.value, sent.headers, sent.timestamp_ms));

        line[random() % line.size()] = static_cast<char>(random());
        const auto damaged = parse_json_record(line);
        REQUIRE((damaged.ok() || !damaged.status().message.empty()));
    }
}

}  // namespace
}  // namespace sedge::cli
