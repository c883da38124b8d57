// Requests as JavaScript encodes them: large integers are floats, and absent fields are nil.
#include <catch2/catch.hpp>
#include <functional>
#include <limits>

#include "schema/msgpack.h"
#include "schema/request.h"

namespace sedge {
namespace {

using ScriptValue = std::function<void(MsgpackWriter&)>;
using ScriptFields = std::vector<std::pair<std::string_view, ScriptValue>>;

ScriptValue script_number(double value) {
    return [value](MsgpackWriter& writer) { writer.real(value); };
}
void script_null(MsgpackWriter& writer) { writer.nil(); }
void script_name(MsgpackWriter& writer) { writer.str("t"); }

Buffer script_request(std::string_view api, const ScriptFields& fields) {
    Buffer frame;
    MsgpackWriter writer(frame);
    writer.array(4);
    writer.real(1);
    writer.str(api);
    writer.real(5e9);
    writer.map(static_cast<std::uint32_t>(fields.size()));
    for (const auto& [name, write] : fields) {
        writer.str(name);
        write(writer);
    }
    return frame;
}

// The request in its canonical encoding, or the error's message.
std::string script_reading(std::string_view api, const ScriptFields& fields) {
    const Buffer frame = script_request(api, fields);
    const auto decoded = decode_request(frame);
    if (const auto* error = std::get_if<RequestError>(&decoded)) return error->status.message;
    CHECK(std::get<Request>(decoded).correlation_id == 5'000'000'000);
    Buffer canonical;
    encode_request(0, std::get<Request>(decoded).body, canonical);
    return std::string(as_text(canonical));
}

}  // namespace

TEST_CASE("a whole float is an integer in a request", "[javascript_requests]") {
    const Buffer frame = script_request("produce", {{"topic", script_name},
                                                    {"partition", script_number(3)},
                                                    {"acks", script_number(1)},
                                                    {"timestamp_ms", script_number(1.7e12)}});
    const auto produce = std::get<ProduceRequest>(std::get<Request>(decode_request(frame)).body);
    CHECK(produce.partition == PartitionIndex{3});
    CHECK(produce.acks == Acks::leader);
    CHECK(produce.timestamp_ms == 1'700'000'000'000u);
}

TEST_CASE("a float that is no exact integer is refused", "[javascript_requests]") {
    using Limits = std::numeric_limits<double>;
    for (const double wrong : {0.5, -1.0, 1e17, Limits::infinity(), Limits::quiet_NaN()}) {
        CHECK_THAT(script_reading("produce", {{"topic", script_name}, {"timestamp_ms", script_number(wrong)}}),
                   Catch::Contains("'timestamp_ms' must be an integer"));
    }
}

TEST_CASE("a nil field is the same as an absent field", "[javascript_requests]") {
    const ScriptFields required{
        {"topic", script_name},       {"group", script_name},
        {"member", script_name},      {"partition", script_number(0)},
        {"offset", script_number(0)}, {"offsets", [](MsgpackWriter& writer) { writer.array(0); }}};
    for (const char* api : {"produce", "fetch", "metadata", "list_offsets", "create_topic", "alter_topic",
                            "recover_topic", "group_heartbeat", "commit_offsets"}) {
        ScriptFields fields = required;
        for (const char* name :
             {"acks",        "merge",       "key",    "timestamp_ms", "headers",    "max_bytes", "max_wait_ms",
              "plain",       "any_replica", "topics", "at",           "partitions", "replicas",  "config",
              "accept_loss", "damaged",     "epoch",  "session_ms",   "leave",      "rewind"}) {
            fields.emplace_back(name, script_null);
        }
        CHECK(script_reading(api, fields) == script_reading(api, required));
    }
    CHECK(script_reading("fetch", {{"topic", script_name}, {"partition", script_number(0)}, {"offset", script_null}}) ==
          "field 'offset' is missing");
}

}  // namespace sedge
