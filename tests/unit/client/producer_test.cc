#include "client/producer.h"

#include <catch2/catch.hpp>
#include <condition_variable>
#include <thread>

#include "client/net/connection.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge {
namespace {

using test::kLongMs;

ProducerOptions small_batches() {
    ProducerOptions options;
    options.linger_ms = 1;
    options.batch_bytes = 1'024;
    return options;
}

std::vector<std::string> numbers(int count) {
    std::vector<std::string> out;
    for (int i = 0; i < count; ++i) out.push_back("number " + std::to_string(i));
    return out;
}

void send_all(Producer& producer, const std::vector<std::string>& values) {
    for (const auto& value : values) REQUIRE(producer.send({.topic = "t", .value = as_bytes(value)}).ok());
}

TEST_CASE("records are acknowledged with their offsets", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker), small_batches());
    auto first = producer.submit({.topic = "t", .key = as_bytes("k"), .value = as_bytes("one"), .tag = 11});
    auto second = producer.submit({.topic = "t", .value = as_bytes("two"), .tag = 12});
    const auto one = first.get();
    const auto two = second.get();
    CHECK(one.status.ok());
    CHECK(one.offset == Offset{0});
    CHECK(one.tag == 11);
    CHECK(two.offset == Offset{1});
    CHECK(two.topic == "t");
    CHECK(broker.values("t") == std::vector<std::string>{"one", "two"});
    CHECK(producer.flush(kLongMs).ok());
    CHECK(producer.stats().acknowledged == 2);
}

TEST_CASE("records go where the partitioner says", "[producer]") {
    struct AlwaysLast final : Partitioner {
        PartitionIndex choose(std::string_view, std::optional<ByteView>, std::uint32_t count) override { return PartitionIndex{count - 1}; }
    };
    const auto partitions_by = [](std::shared_ptr<Partitioner> partitioner) {
        test::FakeBroker broker;
        broker.add_topic("t", 3);
        auto options = small_batches();
        options.partitioner = std::move(partitioner);
        Producer producer(to(broker), options);
        std::vector<std::uint32_t> partitions;
        for (int i = 0; i < 4; ++i) partitions.push_back(producer.submit({.topic = "t", .value = as_bytes("v")}).get().partition.value);
        return partitions;
    };
    CHECK(partitions_by(make_round_robin_partitioner()) == std::vector<std::uint32_t>{0, 1, 2, 0});
    CHECK(partitions_by(std::make_shared<AlwaysLast>()) == std::vector<std::uint32_t>{2, 2, 2, 2});
}

TEST_CASE("without acknowledgements records are done when the node has read them", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    auto options = small_batches();
    options.acks = Acks::none;
    Producer producer(to(broker), options);
    const auto values = numbers(500);
    send_all(producer, values);
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);

    broker.ignore_produces = 1;  // refused or lost without a word: no obstacle for what follows
    send_all(producer, {"gone"});
    REQUIRE(producer.flush(kLongMs).ok());
    send_all(producer, {"there"});
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t").size() == values.size() + 1);
    CHECK(broker.values("t").back() == "there");
    CHECK(producer.stats().batches_retried == 0);
}

TEST_CASE("lost answers store nothing twice and keep the order", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker, 300), small_batches());
    broker.lose_produce_answers = 3;
    broker.refuse_produces = 2;
    const auto values = numbers(500);
    send_all(producer, values);
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
    CHECK(broker.duplicates() > 0);
    CHECK(producer.stats().failed == 0);
}

TEST_CASE("what a node could not confirm is sent again, and stored once", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker), small_batches());
    broker.unconfirmed_produces = 3;
    const auto values = numbers(500);
    send_all(producer, values);
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
    CHECK(broker.duplicates() >= 3);
    CHECK(producer.stats().failed == 0);
}

TEST_CASE("requests that vanish are sent again in order", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker, 300), small_batches());
    broker.ignore_produces = 2;
    const auto values = numbers(500);
    send_all(producer, values);
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
}

TEST_CASE("restarts of the node lose and double nothing", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker), small_batches());
    const auto values = numbers(3'000);
    for (std::size_t i = 0; i < values.size(); ++i) {
        REQUIRE(producer.send({.topic = "t", .value = as_bytes(values[i])}).ok());
        if (i % 600 == 599) broker.restart();
    }
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
    CHECK(producer.stats().failed == 0);
}

TEST_CASE("a producer that the node forgot goes on", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker), small_batches());
    const auto values = numbers(200);
    send_all(producer, {values.begin(), values.begin() + 100});
    REQUIRE(producer.flush(kLongMs).ok());
    broker.forget_producers();
    send_all(producer, {values.begin() + 100, values.end()});
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
    CHECK(producer.stats().failed == 0);
}

TEST_CASE("what is never acknowledged is reported failed, once each", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    auto options = small_batches();
    options.delivery_timeout_ms = 500;
    Producer producer(to(broker, 200), options);
    REQUIRE(producer.submit({.topic = "t", .value = as_bytes("first")}).get().status.ok());
    broker.stop();
    std::atomic<int> failed{0};
    for (int i = 0; i < 100; ++i)
        REQUIRE(producer.send({.topic = "t", .value = as_bytes("lost")}, [&](const Delivery& delivery) { failed += delivery.status.ok() ? 0 : 1; })
                    .ok());
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(failed == 100);
    const auto stats = producer.stats();
    CHECK(stats.failed == 100);
    CHECK(stats.acknowledged == 1);
    CHECK(stats.buffered_bytes == 0);
}

TEST_CASE("on a slow link batches wait for their turn, and none is sent twice", "[producer]") {
    test::FakeBroker broker;
    constexpr std::uint32_t kPartitions = 8, kEach = 10, kTimeoutMs = 500;
    broker.add_topic("t", kPartitions);
    Producer producer(to(broker, kTimeoutMs), small_batches());
    REQUIRE(producer.submit({.topic = "t", .value = as_bytes("first")}).get().status.ok());
    broker.produce_takes_ms = 20;  // five batches of each partition are under way: together 800 ms
    const std::string value(1'000, 'x');
    for (std::uint32_t i = 0; i < kPartitions * kEach; ++i)
        REQUIRE(producer.send({.topic = "t", .value = as_bytes(value), .partition = PartitionIndex{i % kPartitions}}).ok());
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(producer.stats().failed == 0);
    CHECK(producer.stats().batches_retried == 0);
}

TEST_CASE("callbacks that take long make nothing late", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    auto options = small_batches();
    options.idempotent = false;  // what is sent twice is stored twice
    constexpr std::uint32_t kTimeoutMs = 200;
    Producer producer(to(broker, kTimeoutMs), options);
    const auto values = numbers(400);
    std::atomic<int> slow{3};
    for (const auto& value : values)
        REQUIRE(producer.send({.topic = "t", .value = as_bytes(value)}, [&](const Delivery&) {
                            const auto until = Connection::now_ms() + (slow-- > 0 ? kTimeoutMs * 3 / 2 : 0);
                            while (Connection::now_ms() < until) {}
                        }).ok());
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
}

TEST_CASE("flush does not wait for what others go on sending", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    auto options = small_batches();
    options.buffer_bytes = 100'000;
    Producer producer(to(broker), options);
    std::atomic<bool> stop{false};
    std::thread other([&] {
        while (!stop) (void)producer.send({.topic = "t", .value = as_bytes("more"), .partition = PartitionIndex{1}});
    });
    for (int i = 0; i < 10; ++i) {
        auto mine = producer.submit({.topic = "t", .value = as_bytes("mine"), .partition = PartitionIndex{0}});
        CHECK(producer.flush(kLongMs).ok());
        CHECK(mine.wait_for(std::chrono::seconds(0)) == std::future_status::ready);
    }
    stop = true;
    other.join();
}

TEST_CASE("a full buffer refuses or waits", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    auto options = small_batches();
    options.buffer_bytes = 4'096;
    const std::string value(500, 'x');
    SECTION("refuses") {
        options.when_full = ProducerOptions::WhenFull::refuse;
        Producer producer(to(broker), options);
        REQUIRE(producer.submit({.topic = "t", .value = as_bytes(value)}).get().status.ok());
        broker.hold = true;
        Status status;
        for (int i = 0; i < 100 && status.ok(); ++i) status = producer.send({.topic = "t", .value = as_bytes(value)});
        CHECK(status.code == ErrorCode::busy);
        CHECK(producer.stats().buffered_bytes <= options.buffer_bytes);
        broker.hold = false;
        CHECK(producer.flush(kLongMs).ok());
    }
    SECTION("waits") {
        Producer producer(to(broker), options);
        for (int i = 0; i < 100; ++i) REQUIRE(producer.send({.topic = "t", .value = as_bytes(value)}).ok());
        REQUIRE(producer.flush(kLongMs).ok());
        CHECK(broker.values("t").size() == 100);
    }
}

TEST_CASE("what makes no sense is refused at once", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2, GENERATE("2048", "2KB"));
    Producer producer(to(broker));
    CHECK(producer.send({.topic = "nowhere", .value = as_bytes("x")}).code == ErrorCode::unknown_topic);
    CHECK(producer.send({.topic = "no/name", .value = as_bytes("x")}).code == ErrorCode::invalid_topic_name);
    CHECK(producer.send({.topic = "t", .value = as_bytes(std::string(4'000, 'x'))}).code == ErrorCode::record_too_large);
    CHECK(producer.send({.topic = "t", .value = as_bytes("x"), .partition = PartitionIndex{2}}).code == ErrorCode::unknown_partition);
    CHECK(producer.stats().accepted == 0);
}

TEST_CASE("keys choose partitions, and batches of other sizes fill the rest", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 4);
    auto options = small_batches();
    options.linger_ms = 1'000;  // only flush() closes these batches: where they go must not depend on time
    Producer producer(to(broker), options);
    auto first = producer.submit({.topic = "t", .key = as_bytes("pump"), .value = as_bytes("1")});
    auto second = producer.submit({.topic = "t", .key = as_bytes("pump"), .value = as_bytes("2")});
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(first.get().partition == second.get().partition);
    for (int batch = 0; batch < 20; ++batch) {
        for (int i = 0; i < 20; ++i) REQUIRE(producer.send({.topic = "t", .value = as_bytes("no key at all")}).ok());
        REQUIRE(producer.flush(kLongMs).ok());
    }
    for (std::uint32_t partition = 0; partition < 4; ++partition) CHECK(broker.values("t", partition).size() >= 80);
}

TEST_CASE("a topic that takes smaller batches than before gets them after the first refusal", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    auto options = small_batches();
    options.linger_ms = 1'000;
    options.batch_bytes = 100'000;
    Producer producer(to(broker), options);
    send_all(producer, numbers(1));
    REQUIRE(producer.flush(kLongMs).ok());
    broker.add_topic("t", 1, "2048");
    broker.refusal = ErrorCode::record_too_large;
    broker.refuse_produces = 1;
    send_all(producer, numbers(1));
    (void)producer.flush(kLongMs);
    CHECK(producer.stats().failed == 1);
    const auto before = broker.batches("t");
    send_all(producer, std::vector<std::string>(1'000, std::string(500, 'x')));
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.largest_batch("t", before) <= 2'048);
}

TEST_CASE("records without a key pass over a partition that nobody leads", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 3);
    broker.refused_partition = 1;
    Producer producer(to(broker), {});
    constexpr int kRecords = 300;
    // One after the other, as a device sends them; what goes nowhere is not waited for.
    for (int i = 0; i < kRecords; ++i) (void)producer.submit({.topic = "t", .value = as_bytes("x")}).wait_for(std::chrono::milliseconds(10));
    CHECK(producer.stats().acknowledged > kRecords / 2);
    broker.refused_partition = -1;
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(producer.stats().acknowledged == kRecords);
}

TEST_CASE("not even the first record goes to a partition that is said to have no leader", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 3);
    broker.lead("t", "");
    Producer producer(to(broker), {});
    CHECK(producer.submit({.topic = "t", .value = as_bytes("x")}).get().partition == PartitionIndex{1});
}

TEST_CASE("a topic that was made anew with more partitions gets records in all of them", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Producer producer(to(broker), small_batches());
    send_all(producer, numbers(100));
    REQUIRE(producer.flush(kLongMs).ok());
    broker.add_topic("t", 2);
    broker.forget_producers();
    send_all(producer, numbers(100));
    REQUIRE(producer.flush(kLongMs).ok());
    send_all(producer, numbers(1'000));
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(!broker.values("t", 1).empty());
}

TEST_CASE("compressed batches arrive", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    const auto codec = GENERATE(Codec::zstd, Codec::lz4);
    auto options = small_batches();
    options.codec = codec;
    options.batch_bytes = 16'384;
    Producer producer(to(broker), options);
    const auto values = numbers(2'000);
    send_all(producer, values);
    REQUIRE(producer.flush(kLongMs).ok());
    CHECK(broker.values("t") == values);
}

// The destructor waits as long as a delivery may take.
ProducerOptions closing_soon() {
    ProducerOptions options = small_batches();
    options.delivery_timeout_ms = 3'000;
    return options;
}

TEST_CASE("closing a producer reports what is open", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    std::future<Delivery> answer;
    {
        Producer producer(to(broker), closing_soon());
        REQUIRE(producer.submit({.topic = "t", .value = as_bytes("first")}).get().status.ok());
        broker.hold = true;
        answer = producer.submit({.topic = "t", .value = as_bytes("second")});
    }
    CHECK(answer.get().status.code == ErrorCode::shutting_down);
}

TEST_CASE("what a callback sends again while the producer closes is refused, or reported", "[producer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    std::size_t accepted = 0, reported = 0;
    std::function<void(const Delivery&)> again;  // outlives the producer, which calls it to its end
    {
        Producer producer(to(broker), closing_soon());
        REQUIRE(producer.submit({.topic = "t", .value = as_bytes("first")}).get().status.ok());
        broker.hold = true;
        again = [&](const Delivery&) {
            ++reported;
            if (producer.send({.topic = "t", .value = as_bytes("again")}, again).ok()) ++accepted;
        };
        for (int i = 0; i < 10; ++i) REQUIRE(producer.send({.topic = "t", .value = as_bytes("x")}, again).ok());
        accepted += 10;
    }
    CHECK(accepted == reported);
}

}  // namespace
}  // namespace sedge
