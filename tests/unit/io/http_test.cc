#include <catch2/catch.hpp>
#include <vector>

#include "node/io/http/metrics_text.h"
#include "node/io/http/snapshot_board.h"
#include "node/io/net/listener.h"

using namespace sedge;
using namespace sedge::node;
using Catch::Matchers::Contains;

namespace {

Listener listener() {
    auto made = Listener::open({"127.0.0.1", 0}, 16);
    REQUIRE(made.ok());
    return std::move(made).value();
}

}  // namespace

TEST_CASE("a taken port is one clear line", "[http]") {
    const auto first = listener();
    const auto second = Listener::open(first.address(), 16);
    REQUIRE_FALSE(second.ok());
    CHECK(second.status().message == "cannot listen on 127.0.0.1:" + std::to_string(first.address().port) +
                                         ": the port is taken by another process; stop it or choose another port");
    CHECK_FALSE(Listener::open({"no.such.host.invalid", 0}, 16).ok());
}

TEST_CASE("health: starting, ok, degraded, stopping, stuck", "[http]") {
    SnapshotBoard board;
    CHECK(board.answer("/healthz", 0).status == 503);
    CHECK_THAT(board.answer("/healthz", 0).body, Contains("starting"));
    CHECK_THAT(board.check_serving(0).message, Contains("starting"));
    board.publish({1'000, "m 1\n", {}, false});
    CHECK(board.answer("/healthz", 1'500).body == "{\"problems\":[],\"status\":\"ok\"}\n");
    CHECK(board.answer("/metrics", 1'500).body == "m 1\n");
    CHECK_THAT(board.answer("/healthz", 1'001 + SnapshotBoard::kStuckAfterMs).body, Contains("stuck"));
    CHECK(board.check_serving(1'500).ok());
    CHECK_THAT(board.check_serving(1'001 + SnapshotBoard::kStuckAfterMs).message, Contains("stuck"));
    board.publish({1'000, "", {{"disk_full", "journal", "make room \xff"}}, false});
    CHECK(board.answer("/healthz", 1'500).status == 200);
    CHECK_THAT(board.answer("/healthz", 1'500).body, Contains("degraded") && Contains("make room"));
    board.publish({1'000, "", {}, true});
    CHECK(board.answer("/healthz", 1'500).status == 503);
    CHECK(board.answer("/else", 1'500).status == 404);
}

TEST_CASE("metrics are Prometheus text", "[http]") {
    const std::vector<Metric> metrics{{"a_total", "Counts\n.", true, {{"topic", "x\"y\\"}, {"p", "0"}}, 3},
                                      {"a_total", "Counts\n.", true, {}, 1.5},
                                      {"b", "Gauge.", false, {}, 1e15},
                                      {"a_total", "Counts\n.", true, {{"topic", "z"}}, 2}};
    CHECK(metrics_text(metrics) ==
          "# HELP a_total Counts\\n.\n# TYPE a_total counter\na_total{topic=\"x\\\"y\\\\\",p=\"0\"} 3\na_total 1.5\na_total{topic=\"z\"} 2\n"
          "# HELP b Gauge.\n# TYPE b gauge\nb 1e+15\n");
}
