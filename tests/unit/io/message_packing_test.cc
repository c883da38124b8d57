#include "node/io/zmq/message_packing.h"

#include <catch2/catch.hpp>
#include <string>

namespace sedge::node {
namespace {

constexpr std::string_view kRoutineHeader = "a header that hardly changes from one message to the next";

struct PackedPair {
    MessagePacker packer;
    MessageUnpacker unpacker;
    std::vector<SharedBytes> body;
    std::uint64_t now_ms = 0;

    Buffer pack(std::string_view record, Packing packing = Packing::all_frames) {
        Buffer header(as_bytes(kRoutineHeader).begin(), as_bytes(kRoutineHeader).end());
        body = {SharedBytes::copy_of(as_bytes(record))};
        packer.pack(now_ms += 100, packing, header, body);
        return header;
    }
};

}  // namespace

TEST_CASE("packed messages shrink, and arrive whole beyond the wrap of their numbers", "[message_packing]") {
    PackedPair pair;
    std::size_t bytes = 0;
    for (int i = 0; i < 600; ++i) {
        const Buffer packed = pair.pack(std::to_string(i));
        bytes += packed.size();
        const auto frames = pair.unpacker.unpack(packed);
        REQUIRE(frames.size() == 2);
        REQUIRE(as_text(frames[0]) == kRoutineHeader);
        REQUIRE(as_text(frames[1]) == std::to_string(i));
    }
    CHECK(bytes / 600 < kRoutineHeader.size() / 2);
}

TEST_CASE("a packed message behind a lost one is dropped until the sender restarts", "[message_packing]") {
    PackedPair pair;
    REQUIRE(!pair.unpacker.unpack(pair.pack("first")).empty());
    pair.pack("lost");
    CHECK(pair.unpacker.unpack(pair.pack("third")).empty());
    pair.packer.restart();
    CHECK(pair.unpacker.unpack(pair.pack("fourth")).size() == 2);
}

TEST_CASE("with keys, the packed size does not depend on the records", "[message_packing]") {
    PackedPair one, other;
    one.pack("secret", Packing::headers);
    other.pack("public", Packing::headers);
    CHECK(one.pack("secret", Packing::headers) == other.pack("secret", Packing::headers));
    CHECK(one.body.size() == 1);
}

}  // namespace sedge::node
