#include "node/io/quota/rate_limiter.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <set>

namespace sedge::node {
namespace {

// Flows that transfer what they are allowed, as the network thread would let them.
struct LimitedFlows {
    using Flow = RateLimiter::Flow;

    explicit LimitedFlows(std::uint64_t rate) { limiter.set_rate(rate, now_ms); }

    // One read for each flow that has something to transfer and is not paused.
    std::uint64_t transfer() {
        std::uint64_t total_bytes = 0;
        for (auto& [flow, wanted_bytes] : wanted) {
            if (wanted_bytes == 0 || paused.contains(flow)) continue;
            const std::uint64_t bytes = std::min({limiter.allowance(flow, now_ms), wanted_bytes, read_bytes});
            if (bytes == 0) paused.insert(flow);
            if (bytes != 0) limiter.on_transferred(flow, bytes);
            wanted_bytes -= bytes;
            transferred[flow] += bytes;
            total_bytes += bytes;
        }
        return total_bytes;
    }

    std::uint64_t pass(std::uint64_t time_ms) {
        std::uint64_t total_bytes = 0;
        for (const std::uint64_t end_ms = now_ms + time_ms; now_ms < end_ms;) {
            now_ms += RateLimiter::kGrantIntervalMs;
            for (const Flow flow : limiter.grant(now_ms)) paused.erase(flow);
            while (const std::uint64_t bytes = transfer()) total_bytes += bytes;
        }
        return total_bytes;
    }

    static constexpr std::uint64_t kEndless = UINT64_MAX;
    std::uint64_t now_ms = 5'000;
    std::uint64_t read_bytes = 64U << 10;
    RateLimiter limiter;
    std::map<Flow, std::uint64_t> wanted, transferred;
    std::set<Flow> paused;
};

}  // namespace

TEST_CASE("without a rate nothing waits", "[rate_limiter]") {
    RateLimiter limiter;
    limiter.on_transferred(1, 1U << 30);
    CHECK(limiter.allowance(1, 0) == RateLimiter::kUnlimited);
    CHECK_FALSE(limiter.has_waiting());
}

TEST_CASE("busy flows get the whole rate, in equal parts", "[rate_limiter]") {
    const auto rate = GENERATE(as<std::uint64_t>{}, 1, 7, 999, 10'000, 1'234'567, 50'000'000);
    const auto count = GENERATE(as<std::uint64_t>{}, 1, 3, 40);
    CAPTURE(rate, count);
    LimitedFlows flows(rate);
    for (std::uint64_t flow = 1; flow <= count; ++flow) flows.wanted[flow] = LimitedFlows::kEndless;
    flows.pass(1'000);  // empties the bucket
    flows.transferred.clear();
    const std::uint64_t slack_bytes = rate / 50 + 1;
    const std::uint64_t bytes = flows.pass(10'000);
    CHECK(bytes <= 10 * rate + slack_bytes);
    CHECK(bytes + slack_bytes >= 10 * rate);
    // Flows that are resumed together may swap places in the queue.
    for (const auto& [flow, each] : flows.transferred) CHECK(each <= bytes / count * 11 / 10 + slack_bytes);
}

TEST_CASE("a message of many seconds passes", "[rate_limiter]") {
    LimitedFlows flows(1'000);
    flows.wanted[1] = 31'000;
    flows.pass(29'000);
    CHECK(flows.wanted[1] > 0);
    flows.pass(1'100);
    CHECK(flows.wanted[1] == 0);
}

TEST_CASE("a heartbeat passes soon beside a hundred bulk transfers", "[rate_limiter]") {
    LimitedFlows flows(100'000);
    for (std::uint64_t flow = 1; flow <= 100; ++flow) flows.wanted[flow] = LimitedFlows::kEndless;
    flows.pass(2'000);
    flows.wanted[101] = 200;
    flows.pass(1'100);
    CHECK(flows.wanted[101] == 0);
}

TEST_CASE("a new rate applies to flows that already wait", "[rate_limiter]") {
    LimitedFlows flows(1'000'000);
    flows.wanted[1] = 100'000'000;
    flows.limiter.set_rate(1'000, flows.now_ms);
    CHECK(flows.pass(1'000) <= 2'000);  // the bucket has shrunk too
    flows.limiter.set_rate(100'000, flows.now_ms);
    CHECK(flows.pass(1'000) == Approx(100'000).margin(1'000));  // and a change does not refill it
    flows.limiter.set_rate(0, flows.now_ms);
    flows.pass(10);
    CHECK(flows.wanted[1] == 0);
}

TEST_CASE("a grant that is not used returns to the others", "[rate_limiter]") {
    LimitedFlows flows(10'000);
    flows.wanted = {{1, LimitedFlows::kEndless}};
    flows.pass(10);
    flows.now_ms += 1'000;
    REQUIRE(flows.limiter.grant(flows.now_ms) == std::vector<RateLimiter::Flow>{1});  // the whole bucket
    flows.wanted = {{2, 10'000}};
    flows.pass(20);
    CHECK(flows.wanted[2] == 0);
}

TEST_CASE("extreme rates and pauses do not overflow", "[rate_limiter]") {
    RateLimiter limiter;
    limiter.set_rate(UINT64_MAX, 0);
    limiter.on_transferred(1, limiter.allowance(1, 0));
    CHECK(limiter.allowance(1, UINT64_MAX) > std::uint64_t{1} << 40);
}

TEST_CASE("no period exceeds the rate, and every flow finishes, whatever the flows do", "[rate_limiter]") {
    const auto seed = GENERATE(range(1U, 61U));
    std::mt19937_64 random(seed);
    const std::uint64_t rate = 1 + random() % (std::uint64_t{2} << random() % 24);
    CAPTURE(seed, rate);
    LimitedFlows flows(rate);
    std::int64_t excess_millibytes = 0;  // the most by which any period that ends now exceeds the rate
    for (int step = 0; step < 1'000; ++step) {
        const std::uint64_t flow = random() % 8;
        const std::uint64_t elapsed_ms = random() % 4 == 0 ? random() % (2U << random() % 11) : 0;
        flows.now_ms += elapsed_ms;
        flows.read_bytes = 1 + random() % rate;
        if (random() % 3 == 0) flows.wanted[flow] = random() % (2 * rate);
        if (random() % 9 == 0) {
            flows.limiter.on_closed(flow);
            flows.wanted.erase(flow);
            flows.paused.erase(flow);
        }
        if (random() % 2 == 0) {
            for (const auto granted : flows.limiter.grant(flows.now_ms)) REQUIRE(flows.paused.erase(granted) == 1);
        }
        const std::uint64_t bytes = random() % 4 == 0 ? 0 : flows.transfer();
        excess_millibytes = std::max<std::int64_t>(excess_millibytes - static_cast<std::int64_t>(rate * elapsed_ms), 0);
        excess_millibytes += static_cast<std::int64_t>(1'000 * bytes);
        REQUIRE(excess_millibytes <= static_cast<std::int64_t>(1'000 * rate));
    }
    flows.read_bytes = rate;
    flows.pass(8 * 2'000 + 1'000);
    for (const auto& [flow, wanted_bytes] : flows.wanted) CHECK(wanted_bytes == 0);
}

}  // namespace sedge::node
