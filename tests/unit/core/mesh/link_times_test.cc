#include "node/core/peer/link_times.h"

#include <catch2/catch.hpp>
#include <initializer_list>

namespace sedge::node {
namespace {

constexpr NodeId kNearPeer{1};
constexpr NodeId kFarPeer{2};

struct MeasuredLinks {
    void sample(NodeId peer, std::initializer_list<std::uint64_t> round_trips_ms) {
        for (const std::uint64_t took_ms : round_trips_ms) {
            times.on_ping_sent(now_ms, peer, ++sequence);
            now_ms += took_ms;
            times.on_ack(now_ms, peer, sequence);
        }
    }

    LinkTimes times{5'000};
    std::uint64_t now_ms = 1'000;
    std::uint64_t sequence = 0;
};

}  // namespace

TEST_CASE_METHOD(MeasuredLinks, "each link has its own time-out, and none is below the lower bound", "[link_times]") {
    sample(kNearPeer, {0, 1, 0});
    sample(kFarPeer, {400, 410, 1'900});
    CHECK(times.timeout_ms(kNearPeer, 300) == 300);
    CHECK(times.timeout_ms(kFarPeer, 300) == 4 * 410);
    CHECK(times.timeout_ms(kFarPeer, 9'000, RoundTrips::failure) == 9'000);
    CHECK(times.slowest_timeout_ms(300) == 4 * 410);
    times.set_living(kFarPeer, false);
    CHECK(times.slowest_timeout_ms(300) == 300);
}

TEST_CASE_METHOD(MeasuredLinks, "an unmeasured link counts as long, and is measured at once", "[link_times]") {
    CHECK(times.round_trip_ms(kNearPeer) == LinkTimes::kUnmeasuredMs);
    CHECK(times.slowest_timeout_ms(300) == 300);
    CHECK(times.wants_sample(now_ms, kNearPeer));
    times.on_ping_sent(now_ms, kNearPeer, ++sequence);
    CHECK(!times.wants_sample(now_ms + 10, kNearPeer));
    CHECK(times.wants_sample(now_ms + 10'000, kNearPeer));  // the ping was lost
    sample(kNearPeer, {900, 1, 1});                         // the first one waited for the connection
    CHECK(times.round_trip_ms(kNearPeer) == 1);
    CHECK(!times.wants_sample(now_ms, kNearPeer));
}

TEST_CASE_METHOD(MeasuredLinks, "a pause is one sample, however many pings it delays", "[link_times]") {
    sample(kNearPeer, {1, 1, 1});
    const std::uint64_t first = sequence + 1;
    for (int i = 0; i < 10; ++i, now_ms += 100) times.on_ping_sent(now_ms, kNearPeer, ++sequence);
    for (std::uint64_t each = first; each <= sequence; ++each) times.on_ack(now_ms, kNearPeer, each);
    CHECK(times.round_trip_ms(kNearPeer) == 1);
    CHECK(times.wants_sample(now_ms, kNearPeer));
}

TEST_CASE_METHOD(MeasuredLinks, "three samples move the round trip either way, up to the limit", "[link_times]") {
    sample(kFarPeer, {1, 1, 1, 1, 1, 60'000, 60'000, 60'000});
    CHECK(times.round_trip_ms(kFarPeer) == 5'000);
    CHECK(times.slowest_timeout_ms(0, RoundTrips::prompt) == 10'000);
    sample(kFarPeer, {2, 2, 2});
    CHECK(times.round_trip_ms(kFarPeer) == 2);
}

TEST_CASE_METHOD(MeasuredLinks, "an ack that another node relays is no sample", "[link_times]") {
    times.on_ping_sent(now_ms, kFarPeer, 7);
    times.on_ack(now_ms + 5, kNearPeer, 7);
    CHECK(!times.measured_ms(kFarPeer));
    CHECK(!times.measured_ms(kNearPeer));
}

}  // namespace sedge::node
