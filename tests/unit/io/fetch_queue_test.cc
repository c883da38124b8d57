#include "node/io/quota/fetch_queue.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace sedge::node {
namespace {

constexpr std::uint64_t kQueueRate = 100'000;

struct QueuedFetches {
    QueuedFetches() { queue.set_rate(kQueueRate); }

    // A fetch that the core answers at once. False if it has to wait.
    bool fetch(const std::string& from, std::uint64_t correlation_id, std::size_t response_bytes) {
        queue.on_fetch({from}, correlation_id, {"t", PartitionIndex{3}, Offset{7}, 1U << 20, 500});
        return queue.on_response({from}, correlation_id, response_bytes, now_ms);
    }

    // Serves the next waiting fetch, and returns its connection; empty if it is nobody's turn.
    std::string serve_next(std::size_t response_bytes) {
        const auto repeat = queue.next_repeat(now_ms);
        if (!repeat) return {};
        const auto request = std::get<Request>(decode_request(repeat->request));
        REQUIRE(queue.on_response(repeat->from, request.correlation_id, response_bytes, now_ms));
        return repeat->from.id;
    }

    std::uint64_t now_ms = 1'000;
    FetchQueue queue;
};

}  // namespace

TEST_CASE_METHOD(QueuedFetches, "responses within the window and small ones never wait", "[fetch_queue]") {
    CHECK(fetch("a", 1, 60'000));
    CHECK_FALSE(fetch("a", 2, 60'000));
    CHECK(fetch("a", 3, 100));
    CHECK(queue.on_response({"a"}, 4, 1'000'000, now_ms));  // no fetch
}

TEST_CASE_METHOD(QueuedFetches, "a repeated fetch asks for one window, without waiting", "[fetch_queue]") {
    REQUIRE_FALSE(fetch("a", 9, 1'000'000));
    const auto repeat = queue.next_repeat(now_ms);
    REQUIRE(repeat);
    const auto request = std::get<Request>(decode_request(repeat->request));
    const auto& body = std::get<FetchRequest>(request.body);
    CHECK(request.correlation_id == 9);
    CHECK((body.topic == "t" && body.partition == PartitionIndex{3} && body.offset == Offset{7}));
    CHECK((body.max_bytes == kQueueRate && body.max_wait_ms == 0));
    CHECK(queue.on_response({"a"}, 9, 1'000'000, now_ms));  // one batch, however large
}

TEST_CASE_METHOD(QueuedFetches, "connections take turns, however many fetches they have", "[fetch_queue]") {
    for (std::uint64_t id = 1; id <= 3; ++id) REQUIRE_FALSE(fetch("a", id, 200'000));
    REQUIRE_FALSE(fetch("b", 1, 200'000));
    for (const std::string expected : {"a", "b", "a", "a"}) {
        CHECK(serve_next(200'000) == expected);
        CHECK(serve_next(200'000).empty());
        queue.on_taken({expected}, 200'000);
    }
    CHECK(queue.is_empty());
}

TEST_CASE_METHOD(QueuedFetches, "a connection that stops reading delays the others once", "[fetch_queue]") {
    for (std::uint64_t id = 1; id <= 3; ++id) REQUIRE_FALSE(fetch("deaf", id, 200'000));
    REQUIRE(serve_next(200'000) == "deaf");
    REQUIRE_FALSE(fetch("b", 1, 50'000));
    CHECK(serve_next(50'000).empty());
    now_ms += 5'000;
    CHECK(serve_next(50'000) == "b");
    CHECK(serve_next(50'000).empty());
    CHECK(fetch("b", 2, 50'000));
    queue.on_taken({"b"}, 100'000);
    queue.on_taken({"deaf"}, 200'000);
    CHECK(serve_next(200'000) == "deaf");
}

TEST_CASE_METHOD(QueuedFetches, "a response that nobody reports fills the window for its time", "[fetch_queue]") {
    for (const char* envelope : {"a", "b"}) REQUIRE_FALSE(fetch(envelope, 1, 300'000));
    REQUIRE(serve_next(300'000) == "a");
    queue.on_untracked({"a"}, 300'000, now_ms);
    now_ms += 1'900;
    CHECK(serve_next(300'000).empty());
    now_ms += 500;
    CHECK(serve_next(300'000) == "b");
    queue.on_untracked({"b"}, 300'000, now_ms);
    now_ms += 5'000;
    CHECK(serve_next(0).empty());
    CHECK(queue.is_empty());
}

TEST_CASE_METHOD(QueuedFetches, "lifting the quota releases every fetch", "[fetch_queue]") {
    for (std::uint64_t id = 1; id <= 20; ++id) REQUIRE_FALSE(fetch("a", id, 1'000'000));
    queue.set_rate(0);
    for (int i = 0; i < 20; ++i) CHECK(serve_next(1'000'000) == "a");
    CHECK(queue.size() == 0);
}

TEST_CASE_METHOD(QueuedFetches, "a correlation id that is used twice gets two responses", "[fetch_queue]") {
    REQUIRE_FALSE(fetch("a", 1, 200'000));
    CHECK(fetch("a", 1, 200'000));
    queue.on_taken({"a"}, 200'000);
    CHECK(serve_next(200'000) == "a");
    CHECK(queue.size() == 0);
}

TEST_CASE_METHOD(QueuedFetches, "every fetch is answered once, and little is unsent", "[fetch_queue]") {
    const auto seed = GENERATE(range(1U, 41U));
    CAPTURE(seed);
    std::mt19937 random(seed);
    constexpr std::size_t kLargestBytes = 300'000;
    constexpr std::uint64_t kFetches = 200;
    std::map<std::uint64_t, std::size_t> sizes;
    std::vector<std::pair<ConnectionId, std::uint64_t>> in_core;
    std::vector<std::pair<ConnectionId, std::size_t>> unsent;
    std::map<std::uint64_t, int> answered;
    const auto take_any = [&random](auto& items) {
        std::swap(items[random() % items.size()], items.back());
        auto item = items.back();
        items.pop_back();
        return item;
    };
    for (int step = 0; sizes.size() < kFetches || !queue.is_empty(); ++step) {
        REQUIRE(step < 100'000);
        const auto action = random() % 4;
        if (action == 0 && sizes.size() < kFetches) {
            in_core.emplace_back(ConnectionId{std::to_string(random() % 5)}, sizes.size());
            sizes[in_core.back().second] = FetchQueue::kSmallResponseBytes + 1 + random() % kLargestBytes / 2;
            queue.on_fetch(in_core.back().first, in_core.back().second, {"t", {}, {}});
        } else if (action == 1 && !in_core.empty()) {
            const auto [to, id] = take_any(in_core);
            if (!queue.on_response(to, id, sizes[id], now_ms)) continue;
            REQUIRE(++answered[id] == 1);
            unsent.emplace_back(to, sizes[id]);
        } else if (action == 2 && !unsent.empty() && random() % 3 == 0) {
            const auto [to, bytes] = take_any(unsent);
            queue.on_taken(to, bytes);
        } else if (const auto repeat = queue.next_repeat(now_ms)) {
            in_core.emplace_back(repeat->from, std::get<Request>(decode_request(repeat->request)).correlation_id);
        }
        std::size_t unsent_bytes = 0;
        for (const auto& each : unsent) unsent_bytes += each.second;
        REQUIRE(unsent_bytes <= kQueueRate + kLargestBytes);
    }
    CHECK(answered.size() == kFetches);
}

TEST_CASE_METHOD(QueuedFetches, "a fetch_many waits for its turn like a fetch", "[fetch_queue]") {
    REQUIRE(fetch("a", 1, kQueueRate));
    queue.on_fetch({"b"}, 2, FetchManyRequest{{{"t"}, {"u"}}, 1U << 20, 500});
    CHECK(queue.request_bytes() != 0);
    REQUIRE(!queue.on_response({"b"}, 2, kQueueRate, now_ms));
    queue.on_taken({"a"}, kQueueRate);
    const Buffer repeat = queue.next_repeat(now_ms).value_or(FetchQueue::Repeat{}).request;
    const auto request = std::get<FetchManyRequest>(std::get<Request>(decode_request(repeat)).body);
    CHECK(request.partitions.size() == 2);
    CHECK(request.max_bytes == kQueueRate);
    CHECK(request.max_wait_ms == 0);
    CHECK(queue.request_bytes() == 0);
}

}  // namespace sedge::node
