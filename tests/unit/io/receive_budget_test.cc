#include "node/io/zmq/gate/receive_budget.h"

#include <catch2/catch.hpp>
#include <vector>

#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct BudgetedSenders {
    using Numbers = std::vector<ConnectionNumber>;

    bool open(ConnectionNumber number) {
        budget.on_opened(number);
        return is_read(number, zmtp::handshake());
    }
    bool is_read(ConnectionNumber number, const std::string& bytes) {
        if (allowance(number) == 0) return false;
        note(budget.on_read(number, as_bytes(bytes), now_ms));
        return std::ranges::count(rejected, number) == 0;
    }
    void note(const std::vector<ReceiveBudget::Rejection>& rejections) {
        for (const auto& each : rejections) rejected.push_back(each.connection);
    }
    std::size_t allowance(ConnectionNumber number) { return budget.allowance(number, now_ms); }
    // How often, up to a hundred times.
    int times_read(ConnectionNumber number, const std::string& bytes) {
        int times = 0;
        while (times < 100 && is_read(number, bytes)) ++times;
        return times;
    }

    std::uint64_t now_ms = 0;
    Numbers rejected;
    ReceiveBudget budget{{{}, message_cost(1'000'000, 64), /*queued_cost=*/1'000'000, /*unfinished_cost=*/2'000'000}};
};

}  // namespace

TEST_CASE_METHOD(BudgetedSenders, "who fills the queue waits, and who is served does not", "[receive_budget]") {
    REQUIRE((open(1) && open(2)));
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    for (int request = 0; request < 100; ++request) {
        REQUIRE(allowance(2) <= ReceiveBudget::kSmallCost);
        REQUIRE(is_read(2, zmtp::frame(50'000)));
        budget.on_taken(2, message_cost(50'000, 1));
    }
    CHECK(allowance(1) == 0);
    budget.on_taken(1, message_cost(100'000, 1));
    CHECK(times_read(1, zmtp::frame(100'000)) == 1);
    budget.on_taken(1, 10 * message_cost(100'000, 1));
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    CHECK(rejected.empty());
}

TEST_CASE_METHOD(BudgetedSenders, "a message that does not end is cut off, also one of empty frames", "[receive_budget]") {
    REQUIRE((open(1) && open(2)));
    CHECK(times_read(1, zmtp::frame(100'000, zmtp::kMore)) == 14);
    CHECK(allowance(1) == 0);
    budget.on_closed(1);
    std::string empty_frames;
    for (int i = 0; i < 40; ++i) empty_frames += zmtp::frame(0, zmtp::kMore);
    CHECK(times_read(2, empty_frames) == 4);
    CHECK(rejected == Numbers{1, 2});
}

TEST_CASE_METHOD(BudgetedSenders, "frames that libzmq does not deliver count as one unfinished message", "[receive_budget]") {
    REQUIRE(open(1));
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    note(budget.on_undelivered(1, budget.queued_cost(1), now_ms));
    CHECK(rejected.empty());
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    note(budget.on_undelivered(1, budget.queued_cost(1), now_ms));
    CHECK(rejected == Numbers{1});
}

TEST_CASE_METHOD(BudgetedSenders, "a delivered message clears the encrypted heartbeats before it", "[receive_budget]") {
    REQUIRE(open(1));
    for (int request = 0; request < 10; ++request) {
        CHECK(times_read(1, zmtp::frame(40)) == 100);
        note(budget.on_undelivered(1, budget.queued_cost(1), now_ms));
        REQUIRE(is_read(1, zmtp::frame(50)));
        budget.on_taken(1, message_cost(50, 1));
    }
    CHECK(rejected.empty());
}

TEST_CASE("answered heartbeats cost nothing, also on a socket that only sends", "[receive_budget]") {
    ReceiveBudget budget({{.is_send_only = GENERATE(false, true)}, message_cost(1'000, 3)});
    budget.on_opened(1);
    const auto is_read = [&](const std::string& bytes) {
        return budget.on_read(1, as_bytes(bytes), 0).empty() && budget.on_undelivered(1, UINT64_MAX, 0).empty();
    };
    const std::string ping = zmtp::frame(kPingBytes + kCurveOverheadBytes);
    REQUIRE(is_read(zmtp::greeting_for("CURVE") + zmtp::frame(200) + zmtp::frame(300)));
    for (int i = 0; i < 10; ++i) {
        REQUIRE(is_read(ping));
        budget.on_heartbeats(1, 1);
    }
    budget.on_heartbeats(1, 100);  // credit cannot be saved up
    CHECK(is_read(ping + ping + ping));
    CHECK_FALSE(is_read(ping));
}

TEST_CASE_METHOD(BudgetedSenders, "of too many unfinished messages the halted go first, then the smallest", "[receive_budget]") {
    const auto begin_message = [this](ConnectionNumber number, std::size_t bytes) {
        REQUIRE((open(number) && is_read(number, zmtp::frame(bytes, zmtp::kMore))));
    };
    begin_message(1, 100);
    begin_message(2, 900'000);
    now_ms += ReceiveBudget::kStalledAfterMs;
    REQUIRE(is_read(2, zmtp::frame(1, zmtp::kMore)));  // a trickle does not count
    begin_message(3, 500'000);
    begin_message(4, 800'000);
    CHECK(rejected == Numbers{2});
    CHECK(allowance(4) == 0);  // that memory is not free yet
    budget.on_closed(2);
    CHECK(allowance(4) > 0);
    begin_message(5, 900'000);
    CHECK(rejected == Numbers{2, 3});
}
