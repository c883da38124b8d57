// Producers and consumers that connect to the leaders themselves, in a mesh of fakes.
#include <catch2/catch.hpp>
#include <chrono>
#include <thread>

#include "client/consumer.h"
#include "client/producer.h"
#include "tests/unit/client/dropping_port.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge {
namespace {

using test::kLongMs;

// The one that clients are told of, and two others.
struct Three {
    test::FakeBroker given;
    test::FakeBroker b{"b", given};
    test::FakeBroker c{"c", given};

    Three() {
        given.add_topic("t", 1);
        given.lead("t", "b");
    }
    ConnectOptions connect() const {
        ConnectOptions options;
        options.nodes = {given.address()};
        options.reconnect_max_ms = 50;
        return options;
    }
};

// A producer of numbered values, a record a batch.
struct Sending {
    Producer producer;
    std::vector<std::string> values;

    explicit Sending(const ConnectOptions& connect) : producer(connect, one_record_each()) {}
    static ProducerOptions one_record_each() {
        ProducerOptions options;
        options.linger_ms = 0;
        options.batch_bytes = 1;
        return options;
    }
    void send(int count) {
        for (int i = 0; i < count; ++i) {
            values.push_back("number " + std::to_string(values.size()));
            REQUIRE(producer.send({.topic = "t", .value = as_bytes(values.back())}).ok());
        }
    }
    // Sends until something has come about.
    template <class Condition>
    void until(Condition&& condition) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(kLongMs);
        while (!condition()) {
            REQUIRE(std::chrono::steady_clock::now() < deadline);
            send(20);
            REQUIRE(producer.flush(kLongMs).ok());
        }
    }
    void check(test::FakeBroker& mesh) {
        REQUIRE(producer.flush(kLongMs).ok());
        CHECK(mesh.values("t") == values);
        CHECK(producer.stats().failed == 0);
    }
};

}  // namespace

TEST_CASE("a producer goes to the leader itself, and follows it", "[direct]") {
    Three mesh;
    Sending sending(mesh.connect());
    sending.until([&] { return mesh.b.produces() > 10; });
    mesh.b.refusal = ErrorCode::not_leader;
    mesh.b.refuse_produces = 3;
    mesh.given.lead("t", "c");
    sending.send(500);
    sending.until([&] { return mesh.c.produces() > 10; });
    const auto to_b = mesh.b.produces();
    sending.send(100);
    sending.check(mesh.given);
    CHECK(mesh.b.produces() == to_b);
    CHECK(mesh.given.duplicates() + mesh.b.duplicates() + mesh.c.duplicates() == 0);
}

TEST_CASE("changing the way keeps the order and needs no second attempt", "[direct]") {
    Three mesh;
    Sending sending(mesh.connect());
    sending.send(5'000);
    sending.check(mesh.given);
    sending.until([&] { return mesh.b.produces() > 0; });
    sending.check(mesh.given);
    CHECK(sending.producer.stats().batches_retried == 0);
}

TEST_CASE("a leader that dies under load costs nothing", "[direct]") {
    Three mesh;
    Sending sending(mesh.connect());
    sending.until([&] { return mesh.b.produces() > 0; });
    mesh.b.lose_produce_answers = 3;
    sending.send(1'000);
    mesh.b.stop();
    mesh.given.lead("t", "c");
    mesh.given.describe_node("b", [](NodeInfo& node) { node.state = "dead"; });
    sending.send(1'000);
    sending.until([&] { return mesh.c.produces() > 0; });
    sending.check(mesh.given);
}

TEST_CASE("an address that cannot be reached from here changes nothing", "[direct]") {
    Three mesh;
    const test::DroppingPort silent;
    const std::string address = std::vector<std::string>{"tcp://127.0.0.1:1", silent.endpoint(), "nonsense"}[GENERATE(0U, 1U, 2U)];
    mesh.given.describe_node("b", [&](NodeInfo& node) { node.address = address; });
    Sending sending(mesh.connect());
    for (int i = 0; i < 20; ++i) {
        sending.send(50);
        REQUIRE(sending.producer.flush(kLongMs).ok());
    }
    sending.check(mesh.given);
    CHECK(mesh.b.produces() == 0);
    CHECK(sending.producer.stats().batches_retried == 0);
}

TEST_CASE("who else has the leader's address in this network gets nothing", "[direct]") {
    Three mesh;
    test::FakeBroker stranger;
    stranger.add_topic("t", 1);
    const bool same_mesh = GENERATE(false, true);
    const auto address = same_mesh ? mesh.c.address() : stranger.address();
    mesh.given.describe_node("b", [&](NodeInfo& node) { node.address = "tcp://" + address; });
    Sending sending(mesh.connect());
    sending.until([&] { return (same_mesh ? mesh.c : stranger).greetings() > 0; });
    for (int i = 0; i < 20; ++i) {
        sending.send(50);
        REQUIRE(sending.producer.flush(kLongMs).ok());
    }
    sending.check(mesh.given);
    CHECK(stranger.produces() + mesh.c.produces() == 0);
    // Nor does it when it is all that is left.
    mesh.given.stop();
    mesh.b.stop();
    if (!same_mesh) mesh.c.stop();
    const auto greeted = stranger.greetings();
    sending.send(1);
    if (!same_mesh) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(kLongMs);
        while (stranger.greetings() == greeted && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
        mesh.given.start();
    }
    sending.check(mesh.c);
    CHECK(stranger.produces() == 0);
}

TEST_CASE("who was told not to go direct does not", "[direct]") {
    Three mesh;
    auto connect = mesh.connect();
    connect.direct = false;
    Sending sending(connect);
    sending.send(500);
    sending.check(mesh.given);
    CHECK(mesh.b.produces() == 0);
}

TEST_CASE("when the only node that was given is gone for good, the others are known", "[direct]") {
    Three mesh;
    Sending sending(mesh.connect());
    sending.until([&] { return mesh.b.produces() > 0; });
    mesh.given.stop();
    mesh.given.lead("t", "c");
    mesh.b.refusal = ErrorCode::not_leader;
    mesh.b.refuse_produces = 1;
    sending.until([&] { return mesh.c.produces() > 0; });
    sending.check(mesh.b);
}

TEST_CASE("a node that is cut off from the others is left for one of them", "[direct]") {
    Three mesh;
    mesh.given.lead("t", "fake");
    auto connect = mesh.connect();
    connect.nodes.push_back(mesh.c.address());
    Sending sending(connect);
    sending.until([&] { return mesh.given.produces() > 0; });
    mesh.given.is_cut_off = true;
    mesh.given.lead("t", "b");
    sending.until([&] { return mesh.b.produces() > 0; });
    sending.check(mesh.b);
}

TEST_CASE("a leader that hangs is left as soon as the others call it dead", "[direct]") {
    Three mesh;
    const bool is_given = GENERATE(false, true);
    if (is_given) mesh.given.lead("t", "fake");
    auto& leader = is_given ? mesh.given : mesh.b;
    auto connect = mesh.connect();
    connect.request_timeout_ms = kLongMs;
    Sending sending(connect);
    sending.until([&] { return leader.produces() > 0; });
    if (is_given) sending.until([&] { return mesh.given.asked_for_mesh() > 0; });
    leader.hold = true;
    sending.send(10);
    mesh.given.lead("t", "c");
    mesh.given.describe_node(is_given ? "fake" : "b", [](NodeInfo& node) { node.state = "dead"; });
    const auto start = std::chrono::steady_clock::now();
    REQUIRE(sending.producer.flush(kLongMs).ok());
    CHECK(std::chrono::steady_clock::now() - start < std::chrono::milliseconds(kLongMs / 2));
    sending.send(10);
    sending.check(mesh.c);
    leader.hold = false;
}

TEST_CASE("a consumer reads from the replica nearest to it, and goes on without it", "[direct]") {
    Three mesh;
    mesh.given.lead("t", "fake");
    mesh.given.describe_node("c", [](NodeInfo& node) { node.labels = {{"site", "oslo"}}; });
    std::vector<std::string> all;
    const auto append = [&](int count) {
        for (int i = 0; i < count; ++i) {
            all.push_back("record " + std::to_string(all.size()));
            mesh.given.append("t", {all.back()});
        }
    };
    ConsumerOptions options;
    options.max_wait_ms = 100;
    options.labels = {{"site", "oslo"}};
    Consumer consumer(mesh.connect(), options);
    REQUIRE(consumer.assign_topic("t", StartAt::beginning()).ok());
    std::vector<std::string> read;
    const auto read_until = [&](auto&& condition) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(kLongMs);
        while (!condition()) {
            REQUIRE(std::chrono::steady_clock::now() < deadline);
            append(3);
            const auto records = consumer.poll(20);
            CHECK(records.problems().empty());
            for (const auto& record : records) read.emplace_back(as_text(*record.value));
        }
    };
    read_until([&] { return mesh.c.fetches() > 20; });
    const auto from_leader = mesh.given.fetches();
    read_until([&] { return mesh.c.fetches() > 40; });
    CHECK(mesh.given.fetches() == from_leader);
    mesh.c.stop();
    read_until([&] { return mesh.given.fetches() > from_leader + 20; });
    while (read.size() < all.size())
        for (const auto& record : consumer.poll(kLongMs)) read.emplace_back(as_text(*record.value));
    CHECK(read == all);
}

TEST_CASE("a producer's destructor sends the pending records, or reports them", "[direct]") {
    Three mesh;
    std::vector<Status> reports;
    const auto send_and_end = [&](std::uint32_t timeout_ms, bool is_reachable) {
        Producer producer(mesh.connect(), {.linger_ms = kLongMs, .delivery_timeout_ms = timeout_ms});
        const auto report = [&](const Delivery& delivery) { reports.push_back(delivery.status); };
        REQUIRE(producer.send({.topic = "t", .value = as_bytes("pending")}, report).ok());
        if (is_reachable) return;
        for (test::FakeBroker* each : {&mesh.given, &mesh.b, &mesh.c}) each->stop();
    };
    send_and_end(2 * kLongMs, true);
    CHECK(mesh.given.values("t") == std::vector<std::string>{"pending"});
    send_and_end(200, false);
    REQUIRE(reports.size() == 2);
    CHECK(reports[0].ok());
    CHECK(!reports[1].ok());
}

}  // namespace sedge
