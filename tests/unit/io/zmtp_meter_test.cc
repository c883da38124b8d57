#include "node/io/zmtp_meter.h"

#include <catch2/catch.hpp>

#include "schema/limits.h"
#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

ZmtpMeter meter_after(const std::string& bytes) {
    ZmtpMeter meter;
    meter.on_read(as_bytes(bytes));
    return meter;
}

}  // namespace

TEST_CASE("a message ends with its last byte, wherever reads end", "[zmtp_meter]") {
    const char revision = GENERATE(char{1}, char{3});
    const std::string message = zmtp::frame(300, zmtp::kMore) + zmtp::frame(0, zmtp::kMore) + zmtp::frame(5);
    ZmtpMeter meter = meter_after(zmtp::handshake(revision));
    const std::uint64_t whole = meter.on_read(as_bytes(message));
    CHECK(whole == 305 + 3 * ZmtpMeter::kFrameCostBytes + ZmtpMeter::kReadCostBytes);
    for (std::size_t cut = 1; cut < message.size(); ++cut) {
        CHECK(meter.on_read(as_bytes(message).first(cut)) == 0);
        CHECK(meter.on_read(as_bytes(message).subspan(cut)) >= whole);
        CHECK(meter.unfinished_bytes() == 0);
    }
}

TEST_CASE("neither a message before nor a heartbeat within hides one that does not end", "[zmtp_meter]") {
    const ZmtpMeter meter = meter_after(zmtp::handshake() + zmtp::frame(9) + zmtp::frame(100'000, zmtp::kMore) + zmtp::frame(7, zmtp::kCommand));
    CHECK(meter.unfinished_bytes() == 100'007 + 2 * ZmtpMeter::kFrameCostBytes);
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
