// What devices and bridges that were set up for Mosquitto rely on.
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {

using mq::Reason;

TEST_CASE("a device of MQTT 3.1 keeps its session, and may mark any packet as a duplicate", "[older_clients]") {
    MqttWorld world(1, 1);
    mq::Connect connect{mq::Version::v311, "meter", false};
    connect.is_version_31 = true;
    {
        ScriptedClient device(world, connect);
        Buffer repeated;
        mq::encode(repeated, mq::Version::v311, mq::Subscribe{7, {{"tariff", kQos1}}});
        repeated.front() |= std::byte{0x08};
        device.socket->send_bytes(repeated);
        REQUIRE(world.until([&] { return device.responses.contains(7); }));
        CHECK(device.publish("reading", "42", kQos2) == Reason::success);
        device.disconnect();
    }
    CHECK(ScriptedClient(world, clean_connect("hub")).publish("tariff", "night") == Reason::success);
    ScriptedClient again(world, connect);
    CHECK_FALSE(again.session_present);
    CHECK(again.take(1) == Texts{"night"});
}

TEST_CASE("a bridge gets no echo, and sees which messages are retained", "[older_clients]") {
    MqttWorld world(2, 3);
    mq::Connect connect{mq::Version::v311, "gateway", false};
    connect.is_bridge = true;
    ScriptedClient panel(world, clean_connect("panel"), 2);
    for (std::size_t node = 0; node < 2; ++node) {
        ScriptedClient bridge(world, connect, node);
        if (node == 0) bridge.subscribe({"#", kQos1});
        CHECK(bridge.publish("up", "own") == Reason::success);
        CHECK(panel.publish("down", "setting", kQos1, true) == Reason::success);
        world.pass(2'000);
        REQUIRE(bridge.messages.size() == 1);
        CHECK((bridge.messages.front().payload == "setting" && bridge.messages.front().retain));
        bridge.disconnect();
    }
}

}  // namespace sedge::sim
