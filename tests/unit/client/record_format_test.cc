#include "client/cli/output/record_format.h"

#include <catch2/catch.hpp>

namespace sedge::cli {
namespace {

TEST_CASE("a record format names its fields, and refuses those that there are not", "[record_format]") {
    ConsumerRecord record;
    record.topic = "t";
    record.partition = PartitionIndex{3};
    record.offset = Offset{17};
    record.timestamp_ms = 99;
    record.key = as_bytes("key");
    record.value = as_bytes("value");
    record.headers = {{"a", as_bytes("1")}, {"b", as_bytes("2")}};
    const auto format = RecordFormat::parse("%t/%p@%o %T %k=%v [%h] 100%%\\n\\t\\\\\\q");
    REQUIRE(format.ok());
    std::string out;
    format->append(record, out);
    CHECK(out == "t/3@17 99 key=value [a=1,b=2] 100%\n\t\\\\q");
    record.key.reset();
    record.value.reset();
    out.clear();
    RecordFormat::parse("%k:%v")->append(record, out);
    CHECK(out == ":");
    CHECK_FALSE(RecordFormat::parse("%x").ok());
    CHECK_FALSE(RecordFormat::parse("%").ok());
}

}  // namespace
}  // namespace sedge::cli
