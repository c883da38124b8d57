// Messages of QoS 0 that reach subscribers before they are stored.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

mq::MqttOptions delivering_early() {
    mq::MqttOptions options;
    options.delivers_early = true;
    return options;
}

// The first message has passed the log, so the next ones may be early.
struct EarlyWorld {
    explicit EarlyWorld(const mq::MqttOptions& options = delivering_early()) : world(1, 1, options) {
        REQUIRE(subscriber.subscribe({"a/#", kQos1}) == mq::Reason::granted_qos_1);
        send("first");
        REQUIRE(subscriber.take(1) == Texts{"first"});
    }

    void send(std::string_view payload, mq::QoS qos = kQos0, bool retain = false, std::string_view topic = "a/b") {
        const auto id = static_cast<mq::PacketId>(qos == kQos0 ? 0 : 1);
        publisher.socket->send(mq::Publish{topic, as_bytes(payload), qos, retain, false, id});
    }
    std::uint64_t early() { return counters_of(world).early_deliveries; }

    MqttWorld world;
    ScriptedClient subscriber{world, clean_connect("s")}, publisher{world, clean_connect("p")};
};

}  // namespace

TEST_CASE("only with the option is a message early, and it is stored and delivered once", "[early]") {
    const bool is_on = GENERATE(false, true);
    EarlyWorld it(is_on ? delivering_early() : mq::MqttOptions());
    ScriptedClient lasting(it.world, lasting_connect("l"));
    REQUIRE(lasting.subscribe({"a/#"}) == mq::Reason::success);
    for (const char* payload : {"1", "2", "3"}) it.send(payload);
    CHECK(it.subscriber.take(3) == Texts{"1", "2", "3"});
    CHECK(it.subscriber.messages.back().properties.empty());
    CHECK(lasting.take(3) == Texts{"1", "2", "3"});
    CHECK(it.early() == (is_on ? 3 : 0));
    CHECK(it.world.read_all("mqtt").size() == 4);
}

TEST_CASE_METHOD(EarlyWorld, "an early message overtakes none that must be stored first", "[early]") {
    const bool is_retained = GENERATE(false, true);
    send("1");
    send("2", is_retained ? kQos0 : kQos1, is_retained);
    send("3");
    CHECK(subscriber.take(3) == Texts{"1", "2", "3"});
    const std::uint64_t before = early();
    send("4");
    CHECK(subscriber.take(1) == Texts{"4"});
    CHECK(early() == before + 1);
}

TEST_CASE_METHOD(EarlyWorld, "an early message overtakes none from before a seam", "[early]") {
    REQUIRE(world.ask(AddMqttRuleRequest{"+/x", "moved"}).error() == nullptr);
    world.pass(2'000);
    world.around.response_delay_us = [](std::size_t, const RequestBody& body) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&body);
        return fetch != nullptr && fetch->topic == "mqtt" && fetch->max_wait_ms > 0 ? 3'000'000 : 0;
    };
    publisher.publish("a/x", "in the new topic");
    publisher.publish("a/b", "ends the fetch that is under way");
    REQUIRE(subscriber.take(2).size() == 2);
    publisher.publish("a/b", "1");
    REQUIRE(world.ask(AddMqttRuleRequest{"a/b", "moved"}).error() == nullptr);
    world.pass(500);
    publisher.publish("other/x", "the connection's first behind the seam");
    REQUIRE(subscriber.messages.size() == 3);
    send("2");
    CHECK(subscriber.take(2) == Texts{"1", "2"});
}

TEST_CASE_METHOD(EarlyWorld, "the first message of a connection is not early, since a will may precede it", "[early]") {
    ScriptedClient other(world, clean_connect("o"));
    other.socket->send(mq::Publish{"a/b", as_bytes("online")});
    CHECK(subscriber.take(1) == Texts{"online"});
    CHECK(early() == 0);
}

TEST_CASE_METHOD(EarlyWorld, "a subscriber that falls behind gets the rest from the log", "[early]") {
    subscriber.socket->set_reading(false);
    Texts sent;
    for (int i = 0; i < 40; ++i) send(sent.emplace_back(std::to_string(i) + std::string(20'000, 'x')));
    world.pass(500);
    subscriber.socket->set_reading(true);
    CHECK((subscriber.take(sent.size()) == sent));
    CHECK(early() > 0);
    CHECK(early() < sent.size());
}

TEST_CASE_METHOD(EarlyWorld, "a copy of an early message with its headers is a message of its own", "[early]") {
    send("1");
    REQUIRE(subscriber.take(1) == Texts{"1"});
    const LoggedRecord stored = world.read_all("mqtt").back();
    std::vector<RecordHeader> headers;
    headers.reserve(stored.headers.size());
    for (const auto& [name, value] : stored.headers) headers.push_back({name, as_bytes(value)});
    BatchBuilder builder;
    builder.add(stored.timestamp_ms, as_bytes(stored.key), as_bytes("copy"), headers);
    ProduceRequest request;
    request.topic = "mqtt";
    request.partition = PartitionIndex{};
    REQUIRE(world.ask(request, builder.finish()).error() == nullptr);
    CHECK(subscriber.take(1) == Texts{"copy"});
}

}  // namespace sedge::sim
