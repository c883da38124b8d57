#include <catch2/catch.hpp>

#include "schema/msgpack.h"
#include "schema/request.h"

namespace sedge {
namespace {

// Of a request whose one field is `true`, or a list of that.
std::string complaint_about(std::string_view api, std::string_view field, bool is_in_list) {
    Buffer frame;
    MsgpackWriter writer(frame);
    writer.array(4);
    writer.uint(2);
    writer.str(api);
    writer.uint(1);
    writer.map(1);
    writer.str(field);
    if (is_in_list) writer.array(1);
    writer.boolean(true);
    return std::get<RequestError>(decode_request(frame)).status.message;
}

}  // namespace

TEST_CASE("an error says whether a list or its element is wrong, and names every form", "[field_errors]") {
    CHECK(complaint_about("fetch_many", "partitions", false) == "field 'partitions' must be an array");
    CHECK(complaint_about("fetch_many", "partitions", true) == "each element of field 'partitions' must be a map");
    CHECK(complaint_about("move_partition", "to", true) == "field 'to' must be an array of at most 7 node names");
    CHECK(complaint_about("list_offsets", "at", false).starts_with(R"(field 'at' must be "start", "end" or)"));
}

}  // namespace sedge
