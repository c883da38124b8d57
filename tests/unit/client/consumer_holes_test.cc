// A consumer of logs with markers, holes and open transactions, and of a node that knows none of them.
#include <catch2/catch.hpp>
#include <utility>

#include "client/admin.h"
#include "client/consumer.h"
#include "client/net/connection.h"
#include "schema/batch/batch_assembly.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge {
namespace {

using OffsetsAndValues = std::vector<std::pair<std::uint64_t, std::string>>;

Buffer commit_marker() {
    BatchHeader header;
    header.count = 1;
    header.producer_id = ProducerId{9};
    header.is_transactional = true;
    header.marker = Marker::commit;
    return assemble_batch(header, {}, {});
}

struct HoleyTopic {
    test::FakeBroker broker;
    OffsetsAndValues read;
    std::vector<ConsumerProblem> problems;

    HoleyTopic() { broker.add_topic("t", 1); }

    template <class Condition>
    void poll_until(Consumer& consumer, Condition condition) {
        const std::uint64_t until_ms = Connection::now_ms() + test::kLongMs;
        while (!condition() && Connection::now_ms() < until_ms) {
            const Records records = consumer.poll(10);
            for (const auto& record : records) read.emplace_back(record.offset.value, as_text(*record.value));
            problems.insert(problems.end(), records.problems().begin(), records.problems().end());
        }
        REQUIRE(condition());
    }

    void poll_to(Consumer& consumer, std::uint64_t offset) {
        poll_until(consumer, [&] { return consumer.position("t", PartitionIndex{0}) == Offset{offset}; });
    }
};

TEST_CASE_METHOD(HoleyTopic, "markers and holes are passed silently", "[consumer_holes]") {
    const Codec codec = GENERATE(Codec::none, Codec::gzip, Codec::snappy);
    const std::string value(200, 'v');
    broker.append("t", {"a"});
    broker.append_batch("t", commit_marker());
    broker.append_batch("t", make_hole({}, 3'000'000, Epoch{1}));
    BatchBuilder sparse(codec);
    sparse.skip(2);
    sparse.add(1, std::nullopt, as_bytes(value));
    sparse.skip(1);
    sparse.add(1, std::nullopt, as_bytes("c"));
    sparse.skip(3);
    broker.append_batch("t", sparse.finish());
    broker.append_batch("t", commit_marker());

    Consumer consumer(to(broker), {.fetch_bytes = GENERATE(1u, 100'000u)});
    REQUIRE(consumer.assign_topic("t", StartAt::beginning()).ok());
    poll_to(consumer, 3'000'011);
    CHECK(read == OffsetsAndValues{{0, "a"}, {3'000'004, value}, {3'000'006, "c"}});
    CHECK(consumer.positions().front().start.last_epoch == Epoch{1});

    read.clear();
    REQUIRE(consumer.assign_topic("t", StartAt::before_end(1)).ok());
    poll_to(consumer, 3'000'011);
    CHECK(read == OffsetsAndValues{{3'000'006, "c"}});
    CHECK(problems.empty());
}

TEST_CASE_METHOD(HoleyTopic, "poll_batches returns no empty batch, and no position passes unread records",
                 "[consumer_holes]") {
    broker.append("t", {"a"});
    broker.append_batch("t", commit_marker());
    Consumer consumer(to(broker), {.fetch_bytes = 1, .max_wait_ms = 1});
    REQUIRE(consumer.assign_topic("t", StartAt::beginning()).ok());
    const std::uint64_t until_ms = Connection::now_ms() + test::kLongMs;
    while (broker.fetches() < 4 && Connection::now_ms() < until_ms) std::this_thread::yield();
    CHECK(consumer.position("t", PartitionIndex{0}) == Offset{0});
    const Batches polled = consumer.poll_batches(test::kLongMs);
    REQUIRE(polled.batches.size() == 1);
    CHECK(polled.batches.front().header.version == 1);
    CHECK(consumer.position("t", PartitionIndex{0}) == Offset{2});
    CHECK_FALSE(consumer.has_more());
}

TEST_CASE_METHOD(HoleyTopic, "a committed reader waits for an open transaction, and says so", "[consumer_holes]") {
    broker.append("t", {"a"});
    broker.append("t", {"open"});
    broker.set_stable_end("t", Offset{1});
    Admin admin(to(broker));
    CHECK(*admin.end_offset("t", PartitionIndex{0}) == Offset{1});
    CHECK(*admin.end_offset("t", PartitionIndex{0}, Isolation::uncommitted) == Offset{2});

    Consumer uncommitted(to(broker), {.isolation = Isolation::uncommitted});
    REQUIRE(uncommitted.assign_topic("t", StartAt::beginning()).ok());
    poll_to(uncommitted, 2);
    CHECK(std::exchange(read, {}).size() == 2);

    Consumer consumer(to(broker), {.max_wait_ms = 10});
    REQUIRE(consumer.assign_topic("t", StartAt::beginning()).ok());
    poll_until(consumer, [&] { return !read.empty() && !consumer.trouble().status.ok(); });
    CHECK(consumer.trouble().status.code == ErrorCode::transaction_pending);
    CHECK_THAT(consumer.trouble().status.message, Catch::Contains("t partition 0 from offset 1"));
    CHECK(read == OffsetsAndValues{{0, "a"}});
    broker.set_stable_end("t", std::nullopt);
    poll_to(consumer, 2);
    CHECK(consumer.trouble().status.ok());
}

}  // namespace
}  // namespace sedge
