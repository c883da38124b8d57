// Retention by time where a wall clock is missing or wrong.
#include "node/core/log/checkpoint.h"
#include "tests/unit/core/support/restarted_mesh.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kClockMinuteMs = 60'000;
constexpr std::uint64_t kClockYearMs = 365ULL * 24 * 60 * kClockMinuteMs;

struct OfflineNode : BrokerShell {
    explicit OfflineNode(const BrokerOptions& options = {}) : BrokerShell(options) {
        now.wall_is_trusted = false;
        REQUIRE(error_of(CreateTopicRequest{"t", 1, 1, {{"retention", "1h"}}}) == ErrorCode::ok);
    }
    void store() { REQUIRE(error_of(plain_record("t", "x")) == ErrorCode::ok); }
    void run_minutes(int minutes) {
        for (int i = 0; i < minutes; ++i) {
            pass(kClockMinuteMs);
            settle();
        }
    }
    std::uint64_t log_start() { return broker().partitions().front().start.value; }
};

}  // namespace

TEST_CASE("without a trusted clock records age by running time", "[broker_clocks]") {
    OfflineNode node;
    for (int i = 0; i < 100; ++i) {
        node.store();
        node.run_minutes(1);
    }
    // The last hour stays; pieces of two minutes go as a whole.
    CHECK(node.log_start() <= 40);
    CHECK(node.log_start() >= 37);
}

TEST_CASE("running time adds up over power cuts, and time without power does not count", "[broker_clocks]") {
    OfflineNode node;
    node.store();
    for (int i = 0; i < 5; ++i) {
        node.run_minutes(11);
        node.now.monotonic_ms += kClockYearMs;
        node.now.wall_ms += kClockYearMs;
        node.crash();
    }
    node.run_minutes(1);
    CHECK(node.log_start() == 0);
    node.run_minutes(15);
    CHECK(node.log_start() == 1);
}

TEST_CASE("running time adds up on a full disk too", "[broker_clocks]") {
    BrokerOptions options;
    options.segment_bytes = 8U << 20;
    OfflineNode node(options);
    node.room = {false, true};
    node.broker().on_room(node.now, node.room);
    for (const std::size_t bytes : {500'000U, 20'000U, 1U}) {
        while (node.error_of(plain_record("t", std::string(bytes, 'x'))) == ErrorCode::ok) {
        }
    }
    node.run_minutes(50);
    node.room = {true, true, true};
    node.crash();
    CHECK(node.log_start() == 0);
    node.run_minutes(40);
    CHECK(node.log_start() > 0);
}

TEST_CASE("a record appended after a long idle time is as young after a restart", "[broker_clocks]") {
    OfflineNode node;
    node.pass(kClockYearMs);
    node.store();
    node.crash();
    node.run_minutes(59);
    CHECK(node.log_start() == 0);
}

TEST_CASE("one clock that is a year off expires nothing", "[broker_clocks]") {
    RestartedMesh mesh(3);
    const std::size_t wrong = *mesh.leader("t");
    mesh.store(2);
    mesh.clock_ahead_ms[wrong] = GENERATE(kClockYearMs, 0 - kClockYearMs);
    mesh.store(2);
    mesh.pass(12'000);
    REQUIRE(mesh.leader("t") == wrong);
    CHECK(mesh.view(wrong, "t")->start == Offset{0});
    // Nor has the wrong clock dated records that the next leader would take for expired.
    mesh.kill(wrong);
    mesh.pass(12'000);
    CHECK(mesh.view(*mesh.leader("t"), "t")->start == Offset{0});
}
