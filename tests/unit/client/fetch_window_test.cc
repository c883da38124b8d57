#include "client/consume/fetch_window.h"

#include <catch2/catch.hpp>

namespace sedge {
namespace {

std::size_t fill_lane(FetchWindow& window, FetchWindow::Lane lane, std::size_t partitions) {
    std::size_t sent = 0;
    for (; window.has_capacity(lane, partitions); ++sent) window.on_sent(lane);
    return sent;
}

TEST_CASE("partitions that fit the window all long-poll", "[fetch_window]") {
    FetchWindow window;
    CHECK(window.wait_ms(30'000, 1'000) == 30'000);
    CHECK(fill_lane(window, FetchWindow::Lane::sweep, 1'000) == 1'000);
}

TEST_CASE("a sweep takes a second and leaves capacity for active partitions", "[fetch_window]") {
    FetchWindow window;
    CHECK(fill_lane(window, FetchWindow::Lane::sweep, 7'500) == 750);
    CHECK(fill_lane(window, FetchWindow::Lane::active, 7'500) == 250);
    CHECK(window.wait_ms(30'000, 7'500) == 100);
    CHECK(window.wait_ms(0, 7'500) == 0);
}

TEST_CASE("the window shrinks to what a node accepts, and grows back", "[fetch_window]") {
    constexpr auto kLane = FetchWindow::Lane::sweep;
    FetchWindow window;
    for (int i = 0; i < 300; ++i) window.on_sent(kLane);
    for (int i = 0; i < 250; ++i) CHECK(window.on_response(kLane, true));
    CHECK(window.is_sweeping(51));
    for (int i = 0; i < 50; ++i) window.on_response(kLane, false);
    for (int i = 0; i < 20'000; ++i) {
        window.on_sent(kLane);
        window.on_response(kLane, false);
    }
    CHECK(fill_lane(window, kLane, 300) == FetchWindow::kMostOpen);
    FetchWindow few;
    few.on_sent(kLane);
    CHECK_FALSE(few.on_response(kLane, true));  // the node itself is in trouble
}

}  // namespace
}  // namespace sedge
