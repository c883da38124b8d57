#include "node/io/zmq/receive_budget.h"

#include <catch2/catch.hpp>
#include <vector>

#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct BudgetedSenders {
    using Verdict = ReceiveBudget::Verdict;

    bool open(int fd, ReceiveBudget::Origin origin = ReceiveBudget::Origin::accepted) {
        budget.on_opened(fd, origin);
        return is_read(fd, zmtp::handshake());
    }
    bool is_read(int fd, std::string bytes) {
        if (verdict(fd) == Verdict::wait || verdict(fd) == Verdict::cut_off) return false;
        for (const int each : budget.on_read(fd, std::as_writable_bytes(std::span(bytes)), now_ms)) hung_up.push_back(each);
        return verdict(fd) != Verdict::cut_off;
    }
    Verdict verdict(int fd) { return budget.before_read(fd, now_ms); }
    // How often, up to a hundred times.
    int times_read(int fd, const std::string& bytes) {
        int times = 0;
        while (times < 100 && is_read(fd, bytes)) ++times;
        return times;
    }

    std::uint64_t now_ms = 0;
    std::vector<int> hung_up;
    ReceiveBudget budget{{.message_bytes = 1'000'000, .queued_bytes = 1'000'000, .unfinished_bytes = 2'000'000}};
};

}  // namespace

TEST_CASE_METHOD(BudgetedSenders, "who fills the queue waits, and who is served does not", "[receive_budget]") {
    REQUIRE((open(1) && open(2)));
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    for (int request = 0; request < 100; ++request) {
        REQUIRE(verdict(2) == Verdict::read_little);
        REQUIRE(is_read(2, zmtp::frame(50'000)));
        budget.on_taken(2, 50'000 + ZmtpMeter::kFrameCostBytes);
    }
    CHECK(times_read(3, "not one of ours") == 100);
    CHECK(verdict(1) == Verdict::wait);
    budget.on_taken(1, 100'000 + ZmtpMeter::kFrameCostBytes);
    CHECK(times_read(1, zmtp::frame(100'000)) == 1);
    budget.on_drained();
    CHECK(times_read(1, zmtp::frame(100'000)) == 10);
    CHECK(hung_up.empty());
}

TEST_CASE_METHOD(BudgetedSenders, "connecting again and again does not get around the budget", "[receive_budget]") {
    std::uint64_t connections = 0;
    for (; connections < 100 && open(1) && is_read(1, zmtp::frame(100'000)); ++connections) budget.on_closed(1);
    CHECK(connections == 10);
    budget.on_taken(1, 100'000);
    CHECK(verdict(1) == Verdict::read);
}

TEST_CASE_METHOD(BudgetedSenders, "a link that this node has made brings a handshake and no more", "[receive_budget]") {
    REQUIRE(open(1, ReceiveBudget::Origin::dialled));
    CHECK_FALSE(is_read(1, zmtp::frame(0)));
    CHECK(hung_up == std::vector{1});
}

TEST_CASE_METHOD(BudgetedSenders, "a message that does not end is cut off, also one of empty frames", "[receive_budget]") {
    REQUIRE((open(1) && open(2)));
    CHECK(times_read(1, zmtp::frame(100'000, zmtp::kMore)) == 14);
    CHECK(verdict(1) == Verdict::cut_off);
    budget.on_closed(1);
    std::string empty_frames;
    for (int i = 0; i < 40; ++i) empty_frames += zmtp::frame(0, zmtp::kMore);
    CHECK(times_read(2, empty_frames) == 4);
    CHECK(hung_up == std::vector{1, 2});
    CHECK(budget.connections_cut_off() == 2);
}

TEST_CASE_METHOD(BudgetedSenders, "of too many unfinished messages the halted go first, then the smallest", "[receive_budget]") {
    const auto begin_message = [this](int fd, std::size_t bytes) { REQUIRE((open(fd) && is_read(fd, zmtp::frame(bytes, zmtp::kMore)))); };
    begin_message(1, 100);
    begin_message(2, 900'000);
    now_ms += ReceiveBudget::kHaltedAfterMs;
    REQUIRE(is_read(2, zmtp::frame(1, zmtp::kMore)));  // a trickle does not count
    begin_message(3, 500'000);
    begin_message(4, 800'000);
    CHECK(hung_up == std::vector{2});
    CHECK(verdict(4) == Verdict::wait);  // that memory is not free yet
    budget.on_closed(2);
    CHECK(verdict(4) == Verdict::read);
    begin_message(5, 900'000);
    CHECK(hung_up == std::vector{2, 3});
}
