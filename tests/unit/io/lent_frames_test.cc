#include "node/io/zmq/gate/lent_frames.h"

#include <catch2/catch.hpp>

#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::size_t kLentBytes = LentFrames::kLeastBytes;

std::vector<SharedBytes> body_of(std::initializer_list<std::size_t> sizes) {
    std::vector<SharedBytes> body;
    for (const std::size_t size : sizes) body.push_back(SharedBytes::copy_of(as_bytes(std::string(size, 'x'))));
    return body;
}

// What the peer gets if the gate reads `output` in steps of that size; "failed" if it hangs up.
std::string restored(LentFrames& lent, std::string_view output, std::size_t step) {
    FrameScanner scanner({});
    std::string wire;
    for (std::size_t at = 0; at < output.size(); at += step) {
        std::vector<SharedBytes> pieces;
        lent.has_loans();
        if (!lent.restore(as_bytes(output.substr(at, step)), scanner, pieces)) return "failed";
        for (const SharedBytes& piece : pieces) wire += as_text(piece.view());
    }
    return wire;
}

}  // namespace

TEST_CASE("lent frames take the places of their own empty frames, wherever reads end", "[lent_frames]") {
    using zmtp::frame, zmtp::kMore;
    const char revision = GENERATE(char{1}, char{3});
    const std::size_t step = GENERATE(1U, 2U, 3U, 7U, 100'000U);
    LentFrames lent;
    std::vector<SharedBytes> first = body_of({0, kLentBytes, kLentBytes - 1, 70'000}), second = body_of({kLentBytes});
    lent.lend(2, first, nullptr);
    lent.lend(1, second, nullptr);
    CHECK(first[1].empty());
    CHECK(first[2].size() == kLentBytes - 1);
    const auto stream = [&](std::size_t small, std::size_t large) {
        const std::string heartbeat = revision == 1 ? "" : "\4\5\4PONG";
        return zmtp::handshake(revision) + frame(0, kMore) + frame(9, kMore) + frame(0, kMore) + heartbeat +
               frame(small, kMore) + frame(kLentBytes - 1, kMore) + frame(large) + heartbeat + frame(300, kMore) +
               frame(small) + frame(0);
    };
    CHECK((restored(lent, stream(0, 0), step) == stream(kLentBytes, 70'000)));
    CHECK_FALSE(lent.has_loans());
}

TEST_CASE("a frame with bytes in a placeholder's place ends the connection", "[lent_frames]") {
    LentFrames lent;
    std::vector<SharedBytes> body = body_of({kLentBytes});
    lent.lend(0, body, nullptr);
    CHECK(restored(lent, zmtp::handshake() + zmtp::frame(GENERATE(1U, 300U)), 1) == "failed");
}

TEST_CASE("a receipt lives until its frame is written or the connection has closed", "[lent_frames]") {
    const auto receipt = std::make_shared<int>();
    LentFrames lent;
    const auto lend = [&] {
        std::vector<SharedBytes> body = body_of({kLentBytes});
        lent.lend(0, body, receipt);
    };
    lend();
    REQUIRE(lent.has_loans());
    FrameScanner scanner({});
    std::vector<SharedBytes> pieces;
    const std::string output = zmtp::handshake() + zmtp::frame(0);
    REQUIRE(lent.restore(as_bytes(output), scanner, pieces));
    CHECK(receipt.use_count() == 2);
    pieces.clear();
    CHECK(receipt.use_count() == 1);
    lend();
    lent.close();
    lend();
    CHECK(receipt.use_count() == 1);
}
