#include "client/cli/commands/write_pacer.h"

#include <catch2/catch.hpp>

namespace sedge::cli {
namespace {

// Writes a full window, which the reader takes within `round_ms`. Returns the next window.
std::uint64_t play_round(WritePacer& pacer, std::uint64_t& now_ms, std::uint64_t round_ms, bool in_parts) {
    const std::uint64_t written = pacer.limit();
    pacer.observe(now_ms, written, written - pacer.read());
    if (in_parts) pacer.observe(now_ms + round_ms / 2, written, (written - pacer.read()) / 2);
    pacer.observe(now_ms += round_ms, written, 0);
    return pacer.limit() - written;
}

TEST_CASE("the window follows the pace of the reader", "[write_pacer]") {
    WritePacer pacer;
    std::uint64_t now_ms = 0;
    for (int round = 0; round < 9; ++round) play_round(pacer, now_ms, 2, true);
    CHECK(play_round(pacer, now_ms, 2, true) == 1'024);
    CHECK(play_round(pacer, now_ms, 5'000, false) == 2'048);  // a reader that works in batches
    CHECK(play_round(pacer, now_ms, 64'000, true) == 8);
}

TEST_CASE("a piece is finished only when the reader takes more", "[write_pacer]") {
    WritePacer pacer;
    pacer.observe(0, 10, 0);
    pacer.observe(1, 30, 20);
    CHECK(pacer.finished() == 0);
    pacer.observe(2, 30, 0);
    pacer.observe(3, 30, 0);
    CHECK(pacer.finished() == 10);
    pacer.finish_last_piece();
    CHECK(pacer.finished() == 30);
}

TEST_CASE("bytes of another writer end the pacing and never count as read", "[write_pacer]") {
    WritePacer pacer;
    pacer.observe(0, 10, 25);
    CHECK(pacer.read() == 0);
    CHECK(pacer.limit() == UINT64_MAX);
    pacer.observe(1, 10, 4);
    CHECK(pacer.read() == 6);
}

}  // namespace
}  // namespace sedge::cli
