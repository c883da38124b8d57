#include "node/io/zmq/zmtp_meter.h"

#include <catch2/catch.hpp>

#include "schema/limits.h"
#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

std::uint64_t feed(ZmtpMeter& meter, std::string bytes) { return meter.on_read(std::as_writable_bytes(std::span(bytes))); }

ZmtpMeter meter_after(const std::string& bytes) {
    ZmtpMeter meter;
    feed(meter, bytes);
    return meter;
}

}  // namespace

TEST_CASE("a message ends with its last byte, wherever reads end", "[zmtp_meter]") {
    const char revision = GENERATE(char{1}, char{3});
    const std::string message = zmtp::frame(300, zmtp::kMore) + zmtp::frame(0, zmtp::kMore) + zmtp::frame(5);
    ZmtpMeter meter = meter_after(zmtp::handshake(revision));
    for (std::size_t cut = 0; cut < message.size(); ++cut) {
        CHECK(feed(meter, message.substr(0, cut)) == 0);
        CHECK(feed(meter, message.substr(cut)) == 305 + 3 * ZmtpMeter::kFrameCostBytes);
        CHECK(meter.unfinished_bytes() == 0);
    }
}

TEST_CASE("neither a message before nor a heartbeat within hides one that does not end", "[zmtp_meter]") {
    const ZmtpMeter meter = meter_after(zmtp::handshake() + zmtp::frame(9) + zmtp::frame(100'000, zmtp::kMore) + "\4\7\4PINGxx");
    CHECK_FALSE(meter.is_refused());
    CHECK(meter.unfinished_bytes() == 100'000 + ZmtpMeter::kFrameCostBytes);
}

TEST_CASE("frames above their limits are refused by their headers", "[zmtp_meter]") {
    constexpr std::uint64_t kHuge = ZmtpMeter::kMaxCommandBytes + 1;
    CHECK_FALSE(meter_after(zmtp::handshake() + zmtp::long_header(limits::kMaxFrameBytes)).is_refused());
    CHECK(meter_after(zmtp::handshake() + zmtp::long_header(limits::kMaxFrameBytes + 1)).is_refused());
    CHECK(meter_after(zmtp::handshake() + zmtp::long_header(UINT64_MAX)).is_refused());
    CHECK(meter_after(zmtp::handshake() + zmtp::long_header(kHuge, zmtp::kCommand)).is_refused());
    CHECK(meter_after(zmtp::greeting(1) + zmtp::long_header(kHuge)).is_refused());
    CHECK(meter_after(zmtp::greeting(1) + zmtp::frame(1, zmtp::kCommand) + zmtp::long_header(kHuge)).is_refused());
}

TEST_CASE("what libzmq would read as ZMTP 1 is refused", "[zmtp_meter]") {
    for (const std::string& bytes : {std::string("GET /"), "\xff" + std::string(9, '\0'), zmtp::greeting(0)}) CHECK(meter_after(bytes).is_refused());
}

TEST_CASE("subscriptions are refused", "[zmtp_meter]") {
    for (const char* command : {"\4\12\11SUBSCRIBE", "\4\7\6CANCEL"}) CHECK(meter_after(zmtp::handshake() + command).is_refused());
}

TEST_CASE("an identity is hidden wherever reads end, and messages are left alone", "[zmtp_meter]") {
    const auto sent_with = [](const std::string& name) {
        return zmtp::greeting(3) + zmtp::long_header(12, zmtp::kCommand) + "Iden" + name + zmtp::long_header(8) + "Identity";
    };
    for (std::size_t cut = 0; cut < sent_with("Identity").size(); ++cut) {
        std::string sent = sent_with("Identity");
        const MutableBytes bytes = std::as_writable_bytes(std::span(sent));
        ZmtpMeter meter;
        meter.on_read(bytes.first(cut));
        meter.on_read(bytes.subspan(cut));
        CHECK(sent == sent_with("Identit_"));
    }
    CHECK(meter_after(zmtp::greeting(1) + zmtp::frame(1)).is_refused());
}
