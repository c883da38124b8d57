// What a node that was cut off from its mesh does when it is back.
#include <set>

#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {

TEST_CASE("a clean visit during an outage ends the former session, with its will", "[outage]") {
    MqttWorld world(1, 3);
    ScriptedClient former(world, with_will(lasting_connect("d"), "state"), 2);
    former.subscribe({"t/#", kQos1});
    world.pass(2'000);
    for (const std::size_t node : {0U, 1U}) world.end(node, true);
    world.pass(5'000);
    former.socket->close();
    ScriptedClient(world, clean_connect("d"), 2).disconnect();
    world.pass(5'000);
    for (const std::size_t node : {0U, 1U}) world.site.start(node);
    world.pass(20'000);
    CHECK(world.read_all("mqtt").empty());
    CHECK_FALSE(ScriptedClient(world, lasting_connect("d"), 2).session_present);
}

TEST_CASE("the others end no session that a returning node has just stored", "[outage]") {
    MqttWorld world(1, 3);
    ScriptedClient(world, lasting_connect("other")).publish("t/a", "1");
    world.site.isolate(2, 30'000'000);
    world.pass(10'000);
    mq::Connect connect = with_will(clean_connect("d"), "state");
    connect.keep_alive_s = 8;
    ScriptedClient device(world, connect, 2);
    // The others hear of the node's return only some seconds after its claim.
    const std::uint64_t from_us = world.time.clock.now_us() + 8'000'000, until_us = from_us + 16'000'000;
    world.around.response_delay_us = [&](std::size_t node, const RequestBody& body) -> std::uint64_t {
        const std::uint64_t now_us = world.time.clock.now_us();
        const bool is_late = node != 2 && now_us >= from_us && std::holds_alternative<MetadataRequest>(body);
        return is_late ? until_us - std::min(until_us, now_us) : 0;
    };
    for (int second = 0; second < 40; ++second) {
        device.socket->send(mq::Pingreq{});
        world.pass(1'000);
    }
    CHECK(device.socket->is_open());
    CHECK(world.read_all("mqtt").size() == 1);
}

TEST_CASE("a share gets no message of QoS 0 twice when a member's node fades", "[outage]") {
    MqttWorld world(GENERATE(1U, 2U, 3U), 3);
    ScriptedClient publisher(world, clean_connect("")), near(world, clean_connect("n")),
        far(world, clean_connect("f"), 2);
    for (ScriptedClient* each : {&near, &far}) each->subscribe({"$share/g/t", kQos1});
    world.pass(3'000);
    for (int number = 0; number < 400; ++number) {
        if (number == 37) world.site.isolate(2, 25'000'000);
        publisher.socket->send(mq::Publish{"t", as_bytes(std::to_string(number))});
        world.pass(100);
    }
    std::multiset<std::string> got;
    for (ScriptedClient* each : {&near, &far}) {
        for (const std::string& payload : each->take(0)) got.insert(payload);
    }
    CHECK(std::ranges::adjacent_find(got) == got.end());
    CHECK(got.size() > 300);
    CHECK(got.contains("399"));
}

}  // namespace sedge::sim
