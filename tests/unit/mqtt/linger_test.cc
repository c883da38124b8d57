// Devices whose topic has `linger`.
#include "schema/topics/linger.h"
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

struct LingerWorld : MqttWorld {
    LingerWorld(std::uint64_t seed, std::uint32_t nodes) : MqttWorld(seed, nodes) {
        REQUIRE(ask(CreateTopicRequest{"mqtt", 1, nodes, {{"linger", "2s"}}}).error() == nullptr);
        REQUIRE(ask(AddMqttRuleRequest{"alarm/#", "alarms"}).error() == nullptr);
        pass(5'000);
    }
    void begin_round() { pass(until_round_end_ms(time.clock.wall_ms(), kMaxLingerMs)); }
};

}  // namespace

TEST_CASE("gathered messages of QoS 0 precede the will when their device moves to another node", "[linger]") {
    LingerWorld world(GENERATE(range(1U, 5U)), 3);
    ScriptedClient panel(world, clean_connect("panel")), first(world, with_will(clean_connect("d"), "t"), 1);
    panel.subscribe({"t", kQos1});
    if (GENERATE(false, true)) first.publish("other", "the node learns the leader's term");
    world.begin_round();
    first.socket->send(mq::Publish{"t", as_bytes("old")});
    world.pass(100);
    ScriptedClient(world, clean_connect("d"), 2).publish("t", "new");
    CHECK(panel.take(3) == Texts{"old", "gone", "new"});
}

TEST_CASE("the acknowledgement of an alarm does not wait behind a gathered reading", "[linger]") {
    LingerWorld world(1, 1);
    ScriptedClient device(world, clean_connect("d"));
    device.publish("alarm/fire", "test");
    world.begin_round();
    const std::uint64_t began_ms = world.time.clock.now_ms();
    device.socket->send(mq::Publish{"t", as_bytes("reading")});
    device.publish("alarm/fire", "now");
    CHECK(world.time.clock.now_ms() < began_ms + 500);
}

TEST_CASE("a message does not linger until it has expired", "[linger]") {
    LingerWorld world(1, 1);
    ScriptedClient panel(world, clean_connect("panel")), device(world, clean_connect("d"));
    panel.subscribe({"t", kQos1});
    world.begin_round();
    mq::Properties properties;
    properties.message_expiry_s = 1;
    device.publish("t", "brief", kQos1, false, properties);
    CHECK(panel.take(1) == Texts{"brief"});
}

TEST_CASE("a client that has filled its window of 20 does not wait for the round", "[linger]") {
    LingerWorld world(1, 1);
    ScriptedClient device(world, clean_connect("d"));
    world.begin_round();
    for (mq::PacketId id = 1; id <= 20; ++id)
        device.socket->send(mq::Publish{"t", as_bytes("v"), kQos1, false, false, id});
    world.pass(1'000);
    CHECK(device.responses.size() == 20);
}

TEST_CASE("a stop lets a clean session finish its gathered publish of QoS 2", "[linger]") {
    LingerWorld world(1, 1);
    ScriptedClient device(world, clean_connect("d"));
    world.begin_round();
    world.time.later(300'000, [&] { world.stop(0, [] {}); });
    CHECK(device.publish("t", "once", kQos2) == mq::Reason::success);
}

TEST_CASE("the progress of a share adds no write of its member's session", "[linger]") {
    LingerWorld world(1, 1);
    ScriptedClient worker(world, lasting_connect("worker")), device(world, clean_connect("d"));
    worker.subscribe({"$share/g/t", kQos1});
    const auto writes = [&] {
        world.pass(5'000);
        return std::ranges::count_if(world.read_all("__mqtt_sessions"),
                                     [](const LoggedRecord& each) { return each.key.starts_with("c/worker"); });
    };
    const auto before = writes();
    device.publish("t", "job");
    CHECK(worker.take(1) == Texts{"job"});
    CHECK(writes() == before);
}

}  // namespace sedge::sim
