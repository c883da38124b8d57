// Memory stays bounded, and limits have their reason codes.
#include <algorithm>
#include <list>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {

using mq::Reason;

TEST_CASE("a subscriber that does not read costs little, and gets everything later", "[limits]") {
    MqttWorld world(1, 1);
    ScriptedClient publisher(world, clean_connect("p")), stuck(world, clean_connect("s"));
    const std::string payload(20'000, 'x');
    for (int topic = 0; topic < 40; ++topic) publisher.publish("kept/" + std::to_string(topic), payload, kQos1, true);
    stuck.socket->set_reading(false);
    stuck.socket->send(mq::Subscribe{1, {{"#"}}});
    world.pass(200);
    for (int count = 0; count < 60; ++count) publisher.publish("live", payload);
    CHECK(counters_of(world).buffered_bytes < mq::kMaxUnsentBytes + 2 * payload.size());
    world.pass(6'000);
    stuck.socket->set_reading(true);
    CHECK(stuck.take(100).size() == 100);
    CHECK(counters_of(world).buffered_bytes == 0);
}

TEST_CASE("a publisher is paused while the mesh cannot store", "[limits]") {
    MqttWorld world(2, 3);
    mq::Connect connect = clean_connect("", mq::Version::v311);  // not stored, so the others cannot end it
    connect.keep_alive_s = 1;
    ScriptedClient publisher(world, connect);
    publisher.publish("a", "first");
    world.site.isolate(0, 5'000'000);
    const std::string payload(50'000, 'x');
    for (mq::PacketId id = 1; id <= 100; ++id)
        publisher.socket->send(mq::Publish{"a", as_bytes(payload), kQos1, false, false, id});
    world.pass(4'000);
    REQUIRE(publisher.responses.size() < 100);
    CHECK(counters_of(world).buffered_bytes < mq::kMaxPartitionQueuedBytes + 4 * payload.size());
    CHECK(publisher.socket->is_open());  // its keep-alive does not run while the node does not read
    for (int second = 0; second < 30 && publisher.responses.size() < 100; ++second) {
        publisher.socket->send(mq::Pingreq{});
        world.pass(1'000);
    }
    CHECK(publisher.responses.size() == 100);
}

TEST_CASE("a lowered batch limit rejects only the message that exceeds it", "[limits]") {
    MqttWorld world(9, 1);
    ScriptedClient subscriber(world, clean_connect("s")), publisher(world, clean_connect("p"));
    REQUIRE(publisher.publish("first", "creates the topic") == Reason::success);
    subscriber.subscribe({"a/#", kQos1});
    REQUIRE(world.ask(AlterTopicRequest{"mqtt", {{"max_batch_bytes", "1KB"}}}).error() == nullptr);
    constexpr mq::PacketId kFirst = 101, kLarge = 104, kLast = 106;
    Buffer packets;  // they arrive together, and so share a batch
    for (mq::PacketId id = kFirst; id <= kLast; ++id) {
        const std::string payload = std::to_string(id) + std::string(id == kLarge ? 2'000 : 600, 'x');
        mq::encode(packets, mq::Version::v5, mq::Publish{"a/b", as_bytes(payload), kQos1, false, false, id});
    }
    publisher.socket->send_bytes(packets);
    const auto received = subscriber.take(5);
    world.pass(1'000);
    for (mq::PacketId id = kFirst; id <= kLast; ++id)
        CHECK(publisher.responses.at(id) == (id == kLarge ? Reason::quota_exceeded : Reason::success));
    CHECK(received.size() == 5);
    CHECK(std::ranges::adjacent_find(received, std::greater_equal<>()) == received.end());
}

TEST_CASE("the first message after a raised batch limit is stored", "[limits]") {
    MqttWorld world(12, 1);
    ScriptedClient client(world, clean_connect("c"));
    client.subscribe({"a", kQos1});
    const std::string large(5'000, 'x');
    for (const mq::QoS qos : {kQos0, kQos1}) {
        REQUIRE(world.ask(AlterTopicRequest{"mqtt", {{"max_batch_bytes", "2KB"}}}).error() == nullptr);
        for (int attempt = 0; attempt < 2; ++attempt) CHECK(client.publish("a", large) == Reason::quota_exceeded);
        REQUIRE(world.ask(AlterTopicRequest{"mqtt", {{"max_batch_bytes", "1MB"}}}).error() == nullptr);
        client.socket->send(
            mq::Publish{"a", as_bytes(large), qos, false, false, qos == kQos0 ? mq::PacketId{0} : mq::PacketId{99}});
        CHECK(client.take(1) == Texts{large});
    }
}

TEST_CASE("sessions, subscriptions and retained messages have limits", "[limits]") {
    MqttWorld world(4, 1, {.max_packet_bytes = 4096, .max_sessions = 2, .max_retained_bytes = 3'000});
    ScriptedClient first(world, clean_connect("1")), second(world, clean_connect("2"));
    CHECK(ScriptedClient(world, clean_connect("3")).connack == Reason::quota_exceeded);
    CHECK(ScriptedClient(world, clean_connect(std::string(257, 'x'))).connack == Reason::client_id_not_valid);
    const std::string payload(2'000, 'x');
    CHECK(first.publish("a", payload, kQos1, true) == Reason::success);
    world.pass(100);
    CHECK(first.publish("b", payload, kQos1, true) == Reason::quota_exceeded);
    CHECK(counters_of(world).rejected_retained == 1);
    CHECK(first.publish("a", payload, kQos1, true) == Reason::success);
    CHECK(first.publish("a", "", kQos1, true) == Reason::success);
    world.pass(100);
    CHECK(first.publish("b", payload, kQos1, true) == Reason::success);
    CHECK(second.subscribe({"$share/g/" + std::string(mq::kMaxSharedFilterBytes, 'f')}) == Reason::quota_exceeded);
    CHECK_FALSE(first.publish("a", std::string(4096, 'x')));
    CHECK(first.closed_for == Reason::packet_too_large);
}

TEST_CASE("at the limit of retained bytes a publish is refused, and the older message stays", "[limits]") {
    MqttWorld world(11, 1, {.max_packet_bytes = 4096, .max_retained_bytes = 3'000});
    ScriptedClient door(world, lasting_connect("door")), panel(world, clean_connect("panel"));
    panel.subscribe({"door", kQos1});
    const std::string too_long(3'500, 'x');
    for (const mq::QoS qos : {kQos1, kQos2}) {
        CHECK(door.publish("door", "shut", qos, true) == Reason::success);
        CHECK(door.publish("door", too_long, qos, true) == Reason::quota_exceeded);
        CHECK(panel.take(1) == Texts{"shut"});
        ScriptedClient late(world, clean_connect("late"));
        late.subscribe({"door", kQos1});
        CHECK(late.take(1) == Texts{"shut"});
    }
}

TEST_CASE("a burst beyond the Receive Maximum is slowed down, and only unreleased publishes have a limit", "[limits]") {
    MqttWorld world(10, 1);
    ScriptedClient client(world, clean_connect("js"));
    const auto send_burst = [&](std::size_t count, mq::QoS qos) {
        Buffer packets;
        for (std::size_t id = 1; id <= count; ++id)
            mq::encode(packets, mq::Version::v5,
                       mq::Publish{"a", {}, qos, false, false, static_cast<mq::PacketId>(id)});
        client.socket->send_bytes(packets);
    };
    constexpr std::size_t kBurst = std::size_t{3} * mq::kReceiveMaximum;
    send_burst(kBurst, kQos1);
    REQUIRE(world.until([&] { return client.responses.size() == kBurst; }));
    CHECK(client.socket->is_open());
    send_burst(mq::kMaxUnreleased + kBurst, kQos2);
    CHECK(client.await_close() == Reason::quota_exceeded);
}

TEST_CASE("a session has ten thousand subscriptions, within a limit of bytes", "[limits]") {
    MqttWorld world(7, 1);
    ScriptedClient many(world, lasting_connect("many")), wide(world, clean_connect("wide"));
    for (std::size_t first = 0; first < mq::kMaxSubscriptions; first += 1'000) {
        Texts filters(1'000);
        mq::Subscribe packet{1};
        for (std::string& each : filters) {
            each = "s/" + std::to_string(first + packet.entries.size());
            packet.entries.push_back({each, kQos0, false, false, mq::RetainHandling::do_not_send});
        }
        REQUIRE(many.request(packet, 1) == Reason::success);
    }
    CHECK(many.subscribe({"one more"}) == Reason::quota_exceeded);
    wide.publish("s/9999", "last");
    CHECK(many.take(1) == Texts{"last"});
    std::size_t granted = 0;
    while (wide.subscribe({std::string(60'000, 'f') + std::to_string(granted)}) == Reason::success) ++granted;
    CHECK(granted == mq::kMaxSubscriptionBytes / 60'202);
}

TEST_CASE("a long search of the retained messages lets other clients pass", "[limits]") {
    MqttWorld world(8, 1);
    ScriptedClient searcher(world, clean_connect("s")), other(world, clean_connect("o"));
    for (std::size_t each = 0; each < 3 * mq::kRetainedScanStep; ++each) {
        other.socket->send(mq::Publish{"a/" + std::to_string(each), as_bytes("x"), kQos0, true});
    }
    other.publish("z/1/wanted", "found", kQos1, true);
    Texts filters(100);
    mq::Subscribe packet{1, {}};
    for (std::string& each : filters)
        packet.entries.push_back({each = "+/+/none" + std::to_string(packet.entries.size())});
    packet.entries.push_back({"+/+/wanted"});
    REQUIRE(searcher.request(packet, 1) == Reason::success);
    CHECK(other.publish("live", "x") == Reason::success);
    CHECK(searcher.messages.empty());
    CHECK(searcher.take(1) == Texts{"found"});
}

TEST_CASE("large wills and unreleased packet ids have limits", "[limits]") {
    MqttWorld world(10, 1, {.max_sessions = 1'000});
    const std::string payload(60'000, 'x');
    const auto connack_of = [&](std::size_t number, std::size_t will_bytes) {
        const std::string id = std::to_string(number);
        mq::Connect connect = with_will(lasting_connect(id), "will", 3600);
        connect.will->payload = as_bytes(payload).first(will_bytes);
        return ScriptedClient(world, connect).connack;
    };
    CHECK(connack_of(0, 10) == Reason::success);
    std::size_t sessions = 1;
    while (connack_of(sessions, payload.size()) == Reason::success) ++sessions;
    CHECK(sessions < 300);
    CHECK(connack_of(0, payload.size()) == Reason::quota_exceeded);
    CHECK(connack_of(1, payload.size()) == Reason::success);
    CHECK(connack_of(0, 10) == Reason::success);
    ScriptedClient old(world, {mq::Version::v311, "0", false});
    mq::PacketId id = 1;
    while (old.request(mq::Publish{"a", {}, kQos2, false, false, id}, id)) ++id;
    CHECK(id == mq::kMaxUnreleasedAtLimit + 1);
}

TEST_CASE("the number of shares is limited", "[limits]") {
    MqttWorld world(6, 1);
    ScriptedClient first(world, clean_connect("1")), second(world, clean_connect("2"));
    Texts filters;
    filters.reserve(mq::kMaxShares);
    for (std::size_t each = 0; each < mq::kMaxShares; ++each)
        filters.push_back("$share/" + std::to_string(each) + "/a");
    for (std::size_t half = 0; half < 2; ++half) {
        mq::Subscribe packet{1};
        for (std::size_t each = half; each < filters.size(); each += 2) packet.entries.push_back({filters[each]});
        CHECK((half == 0 ? first : second).request(packet, 1) == Reason::success);
    }
    CHECK(first.subscribe({"$share/more/a"}) == Reason::quota_exceeded);
    CHECK(first.subscribe({filters[1]}) == Reason::success);
}

TEST_CASE("devices that reconnect at once share their writes", "[limits]") {
    constexpr std::size_t kDevices = 1'000;
    MqttWorld world(5, 1);
    const auto connect_all = [&](std::list<ScriptedClient>& clients) {
        for (std::size_t each = 0; each < kDevices; ++each)
            clients.emplace_back(world, lasting_connect(std::to_string(each)), 0, false);
        REQUIRE(world.until([&] { return counters_of(world).connects == kDevices; }));
    };
    std::list<ScriptedClient> before, after;
    connect_all(before);
    std::size_t number = 0;
    for (ScriptedClient& each : before)
        each.socket->send(mq::Subscribe{1, {{"to/" + std::to_string(number++), kQos1}}});
    world.pass(500);
    world.end(0, false);
    world.site.start(0);
    produce_natively(world, "mqtt", "to/999", "order");
    world.around.produce_requests = 0;
    connect_all(after);
    CHECK(after.back().take(1) == Texts{"order"});
    CHECK(std::ranges::all_of(after, &ScriptedClient::session_present));
    CHECK(world.around.produce_requests < kDevices / 10);
    world.around.produce_requests = 0;
    for (ScriptedClient& each : after) each.socket->send(mq::Publish{"from", as_bytes("1"), kQos1, false, false, 2});
    world.pass(500);
    CHECK(std::ranges::all_of(after, [](const ScriptedClient& each) { return each.responses.contains(2); }));
    CHECK(world.around.produce_requests < kDevices / 10);
}

}  // namespace sedge::sim
