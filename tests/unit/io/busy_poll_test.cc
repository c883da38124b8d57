#include "node/io/os/busy_poll.h"

#include <catch2/catch.hpp>
#include <vector>

using namespace sedge::node;
using namespace std::chrono_literals;

namespace {

struct PacedCommits {
    // After how many of `count` commits, `apart` from each other, threads poll.
    int polled_of(int count, BusyPoll::Clock::duration apart, bool is_one_at_a_time = true) {
        int polled = 0;
        for (int i = 0; i < count; ++i) {
            now += apart;
            polled += busy.on_commit(now - sync, now, is_one_at_a_time) ? 1 : 0;
        }
        return polled;
    }
    // For how long nobody polls once a thread was displaced.
    std::int64_t pause_ms() {
        busy.on_displaced();
        const auto begun = now;
        while (polled_of(1, 250us) == 0 && now < begun + 1min) {
        }
        return (now - begun) / 1ms;
    }
    // The time-outs that a wait asks the system with, if its third question is answered with `third`.
    std::vector<int> asked_by_wait(int timeout_ms, int third) {
        std::vector<int> asked;
        const int ready = busy.wait(timeout_ms, [&](int wait_ms) {
            asked.push_back(wait_ms);
            return asked.size() == 3 ? third : 0;
        });
        CHECK(ready == (asked.size() == 3 ? third : 0));
        return asked;
    }

    BusyPoll busy;
    BusyPoll::Clock::duration sync = 100us;
    BusyPoll::Clock::time_point now = BusyPoll::Clock::now() + 1h;  // a window that is opened stays open for the test
};

}  // namespace

TEST_CASE_METHOD(PacedCommits, "nobody polls for a slow disk, a slow client or short bursts", "[busy_poll]") {
    CHECK(polled_of(1'000, sync + BusyPoll::kLongestTurnaround + 1us) == 0);
    sync = BusyPoll::kWindow;
    CHECK(polled_of(1'000, sync + 1us) == 0);
    sync = 100us;
    for (int burst = 0; burst < 10; ++burst) {
        CHECK(polled_of(1, 1s) == 0);
        CHECK(polled_of(BusyPoll::kCloseCommits - 1, 200us) == 0);
    }
    CHECK(asked_by_wait(7, 1) == std::vector{7});
}

TEST_CASE_METHOD(PacedCommits, "the sync does not count as the client's pause", "[busy_poll]") {
    sync = 400us;
    CHECK(polled_of(100, sync + BusyPoll::kLongestTurnaround) == 100 - BusyPoll::kCloseCommits);
}

TEST_CASE_METHOD(PacedCommits, "nobody polls for several requests in flight, or for what peers send", "[busy_poll]") {
    CHECK(polled_of(100, 200us, false) == 0);
    for (int round = 0; round < 100; ++round) CHECK(polled_of(1, 200us) + polled_of(1, 200us, false) == 0);
}

TEST_CASE_METHOD(PacedCommits, "polling outlasts one late commit, and not two", "[busy_poll]") {
    CHECK(polled_of(100, 200us) == 100 - BusyPoll::kCloseCommits);
    CHECK(polled_of(1, 2ms) == 1);
    CHECK(polled_of(100, 200us) == 100);
    CHECK(polled_of(100, 2ms) == 1);
}

TEST_CASE_METHOD(PacedCommits, "polling pauses when others need the processor", "[busy_poll]") {
    polled_of(100, 250us);
    for (const int expected_ms : {8, 16, 32, 64, 128, 256, 512, 1'024, 1'024}) CHECK(pause_ms() == expected_ms);
    polled_of(BusyPoll::kCommitsToForget, 250us);
    CHECK(pause_ms() == 8);
}

TEST_CASE_METHOD(PacedCommits, "a wait notices that its thread was displaced", "[busy_poll]") {
    polled_of(100, 250us);
    busy.wait(7, [](int) {
        const auto until = BusyPoll::Clock::now() + BusyPoll::kDisplacedAfter;
        while (BusyPoll::Clock::now() < until) {
        }
        return 1;
    });
    CHECK(polled_of(1, 250us) == 0);
}

TEST_CASE_METHOD(PacedCommits, "a wait polls until something is ready or fails", "[busy_poll]") {
    polled_of(100, 200us);
    CHECK(asked_by_wait(-1, 2) == std::vector{0, 0, 0});
    CHECK(asked_by_wait(7, -1) == std::vector{0, 0, 0});
    CHECK(asked_by_wait(0, 1) == std::vector{0});
}

TEST_CASE_METHOD(PacedCommits, "a thread that gets nothing falls asleep, though commits go on", "[busy_poll]") {
    now = BusyPoll::Clock::now();
    polled_of(100, 200us);
    const int slept_for_ms = busy.wait(7, [&](int wait_ms) {
        polled_of(1, 200us);
        return wait_ms;
    });
    CHECK(slept_for_ms == 7);
}
