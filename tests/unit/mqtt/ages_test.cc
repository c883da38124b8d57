// When sessions expire and wills are published: with wrong clocks, silent nodes and revoked users.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

constexpr std::int64_t kYearMs = 365 * 86'400'000LL;

mq::Connect with_keep_alive(mq::Connect connect, std::uint16_t keep_alive_s) {
    connect.keep_alive_s = keep_alive_s;
    return connect;
}

void restart(MqttWorld& world) {
    world.end(0, true);
    world.site.start(0);
}

}  // namespace

TEST_CASE("a session survives a boot with a wrong clock, and the step to the right time", "[ages]") {
    const std::int64_t error_ms = GENERATE(-50 * kYearMs, kYearMs);
    const bool was_connected = GENERATE(false, true);
    MqttWorld world(1, 1);
    ScriptedClient device(world, lasting_connect("d"));
    device.subscribe({"t/#", kQos1});
    if (!was_connected) device.disconnect();
    world.pass(1'000);
    world.set_clock(0, error_ms);
    restart(world);
    world.pass(4'000);
    world.set_clock(0, 0);
    world.pass(4'000);
    produce_natively(world, "mqtt", "t/a", "close");
    CHECK(ScriptedClient(world, lasting_connect("d")).take(1) == Texts{"close"});
}

TEST_CASE("without a right clock a session expires by running time, over restarts", "[ages]") {
    MqttWorld world(1, 1);
    world.set_clock(0, -50 * kYearMs);
    ScriptedClient(world, lasting_connect("d", 300)).disconnect();
    for (int round = 1; round <= 4; ++round) {
        world.pass(100'000);
        if (round != 3) CHECK(counters_of(world).sessions == (round < 3 ? 1 : 0));
        restart(world);
    }
}

TEST_CASE("a lower limit of the expiry also ends the stored sessions", "[ages]") {
    MqttWorld world(1, 1);
    ScriptedClient(world, lasting_connect("d")).subscribe({"t/#", kQos1});
    world.pass(1'000);
    world.around.options.max_session_expiry_s = 20;
    restart(world);
    world.pass(10'000);
    CHECK(counters_of(world).sessions == 1);
    world.pass(25'000);
    CHECK(counters_of(world).sessions == 0);
}

TEST_CASE("a message expires after its time, whatever the wall clocks do", "[ages]") {
    const std::int64_t before_ms = GENERATE(-50 * kYearMs, -kYearMs), after_ms = GENERATE(std::int64_t{0}, kYearMs);
    const std::size_t nodes = GENERATE(1U, 3U);
    CAPTURE(before_ms, after_ms, nodes);
    MqttWorld world(1, nodes);
    const auto set_clocks = [&](std::int64_t error_ms) {
        for (std::size_t node = 0; node < nodes; ++node) world.set_clock(node, error_ms);
        world.pass(15'000);
    };
    set_clocks(before_ms);
    ScriptedClient device(world, lasting_connect("d"));
    device.subscribe({"t/#", kQos1});
    device.disconnect();  // a delivery that has begun is repeated, however old
    for (const std::uint32_t expiry_s : {10U, 60U}) {
        mq::Properties properties;
        properties.message_expiry_s = expiry_s;
        ScriptedClient(world, clean_connect("p")).publish("t/a", std::to_string(expiry_s), kQos1, false, properties);
    }
    set_clocks(after_ms);
    if (GENERATE(false, true) && nodes > 1) {
        world.end(nodes - 1, true);
        world.site.start(nodes - 1);
        world.pass(7'000);
    }
    CHECK(ScriptedClient(world, lasting_connect("d"), nodes - 1).take(1) == Texts{"60"});
}

TEST_CASE("without a right clock a message expires at a node that starts while the message's node is down", "[ages]") {
    MqttWorld world(1, 3);
    for (std::size_t node = 0; node < 3; ++node) world.set_clock(node, -50 * kYearMs);
    world.pass(15'000);
    ScriptedClient(world, lasting_connect("d")).subscribe({"t/#", kQos1});
    for (const std::uint32_t expiry_s : {40U, 120U}) {
        mq::Properties properties;
        properties.message_expiry_s = expiry_s;
        ScriptedClient(world, clean_connect("p"), 2).publish("t/a", std::to_string(expiry_s), kQos1, false, properties);
    }
    world.pass(3'000);
    world.end(2, true);
    world.pass(40'000);
    restart(world);
    world.pass(10'000);
    CHECK(ScriptedClient(world, lasting_connect("d")).take(1) == Texts{"120"});
}

TEST_CASE("a clock that runs ahead deletes no program's retained record, and hides none without a report", "[ages]") {
    MqttWorld world(1, 1);
    ScriptedClient device(world, lasting_connect("d"));
    device.subscribe({"t/#", kQos1});
    world.set_clock(0, kYearMs);
    world.pass(15'000);
    BatchBuilder batch;
    const std::vector<RecordHeader> headers{{"mqtt.retain", as_bytes("1")}, {"mqtt.message_expiry", as_bytes("3600")}};
    batch.add(world.time.clock.wall_ms(), as_bytes("t/a"), as_bytes("open"), headers);
    ProduceRequest request;
    request.topic = "mqtt";
    request.partition = PartitionIndex{};
    REQUIRE(world.ask(request, batch.finish()).error() == nullptr);
    world.pass(30'000);
    CHECK(device.messages.empty());
    CHECK(counters_of(world).gaps == 1);
    ScriptedClient(world, clean_connect("early")).subscribe({"t/#", kQos1});
    CHECK(counters_of(world).gaps > 1);
    world.set_clock(0, 0);
    ScriptedClient newcomer(world, clean_connect("n"));
    newcomer.subscribe({"t/#", kQos1});
    CHECK(newcomer.take(1) == Texts{"open"});
}

TEST_CASE("a retained message expires although its writer's clock is unknown", "[ages]") {
    MqttWorld world(1, 1);
    world.set_clock(0, -kYearMs);
    ScriptedClient(world, lasting_connect("d")).subscribe({"t/#", kQos1});
    BatchBuilder batch;
    std::vector<RecordHeader> headers{{"mqtt.retain", as_bytes("1")}, {"mqtt.message_expiry", as_bytes("30")}};
    const std::string of_another_mesh = std::to_string(world.time.clock.wall_ms()) + "/0/77/1000/78";
    if (GENERATE(false, true)) headers.push_back({"mqtt.since", as_bytes(of_another_mesh)});
    batch.add(world.time.clock.wall_ms(), as_bytes("t/a"), as_bytes("open"), headers);
    ProduceRequest request;
    request.topic = "mqtt";
    request.partition = PartitionIndex{};
    REQUIRE(world.ask(request, batch.finish()).error() == nullptr);
    world.pass(20'000);
    CHECK(counters_of(world).retained_messages == 1);
    world.pass(25'000);
    CHECK(counters_of(world).retained_messages == 0);
}

TEST_CASE("with a right clock the time without power counts", "[ages]") {
    MqttWorld world(1, 1);
    ScriptedClient(world, lasting_connect("d", 60)).disconnect();
    world.pass(1'000);
    world.end(0, true);
    world.pass(60'000);
    world.site.start(0);
    CHECK_FALSE(ScriptedClient(world, lasting_connect("d", 60)).session_present);
}

TEST_CASE("a CONNECT that waits for the mesh ends the device's absence", "[ages]") {
    MqttWorld world(1, 1);
    const mq::Connect connect = with_will(lasting_connect("d", 8), "w/d", 8);
    ScriptedClient device(world, connect);
    device.subscribe({"t/#", kQos1});
    device.acknowledges = false;
    ScriptedClient(world, clean_connect("")).publish("t/a", "owed");
    const std::uint64_t until_us = world.time.clock.now_us() + 20'000'000;
    world.around.request_delay_us = [&](std::size_t, const RequestBody& body) -> std::uint64_t {
        const bool writes =
            std::holds_alternative<ProduceRequest>(body) || std::holds_alternative<ProduceManyRequest>(body);
        return writes ? until_us - std::min(until_us, world.time.clock.now_us()) : 0;
    };
    device.socket->close();
    const bool is_in_time = GENERATE(true, false);
    world.pass(is_in_time ? 1'000 : 10'000);
    ScriptedClient back(world, connect);
    CHECK(back.session_present == is_in_time);
    CHECK(back.take(is_in_time ? 1 : 0) == (is_in_time ? Texts{"owed"} : Texts{}));
    CHECK(world.read_all("mqtt").size() == (is_in_time ? 1 : 2));
}

TEST_CASE("a will's delay does not end because the clock is set", "[ages]") {
    MqttWorld world(1, 1);
    world.set_clock(0, -50 * kYearMs);
    ScriptedClient(world, with_will(lasting_connect("d"), "w", 30)).socket->close();
    world.pass(1'000);
    world.set_clock(0, 0);
    world.pass(28'000);
    CHECK(world.read_all("mqtt").empty());
    world.pass(2'000);
    CHECK(world.read_all("mqtt").size() == 1);
}

TEST_CASE("a silent node's wills wait for one and a half keep-alives, and at most a minute", "[ages]") {
    const auto [keep_alive_s, wait_s] = GENERATE(table<std::uint16_t, std::uint64_t>({{20, 30}, {600, 60}, {0, 60}}));
    MqttWorld world(1, 3);
    ScriptedClient watcher(world, lasting_connect("watcher"), 0);
    watcher.subscribe({"w", kQos1});
    const ScriptedClient device(world, with_keep_alive(with_will(lasting_connect("d"), "w"), keep_alive_s), 2);
    world.end(2, true);
    world.pass(wait_s * 1000);
    CHECK(watcher.messages.empty());
    CHECK(world.until([&] { return !watcher.messages.empty(); }, 10'000));
}

TEST_CASE("a short fade publishes no will, and keeps the device connected", "[ages]") {
    MqttWorld world(1, 3);
    ScriptedClient device(world, with_keep_alive(with_will(lasting_connect("d"), "w"), 60), 2);
    world.site.isolate(2, 15'000'000);
    world.pass(40'000);
    CHECK(device.publish("t/a", "still here") == mq::Reason::success);
    CHECK(world.read_all("mqtt").size() == 1);
}

TEST_CASE("a node that restarts publishes its wills at once", "[ages]") {
    MqttWorld world(1, 3);
    ScriptedClient watcher(world, lasting_connect("watcher"), 0);
    watcher.subscribe({"w", kQos1});
    const ScriptedClient device(world, with_will(lasting_connect("d"), "w"), 2);
    world.end(2, true);
    world.site.start(2);
    CHECK(world.until([&] { return !watcher.messages.empty(); }, 8'000));
}

TEST_CASE("a revocation drops the delayed wills of earlier logins only", "[ages]") {
    MqttWorld world(1, 1);
    world.around.users["u"] = {{Operation::write, ResourceKind::topic, "*"}};
    world.around.revocations = {{"u", 1}};
    ScriptedClient(world, as_user(with_will(lasting_connect("stolen"), "w/stolen", 10), "u")).socket->close();
    world.pass(1'000);
    world.around.revocations = {{"u", 2}};
    world.on_access_changed();
    ScriptedClient(world, as_user(with_will(lasting_connect("later"), "w/later", 10), "u")).socket->close();
    if (GENERATE(false, true)) {
        world.pass(1'000);
        restart(world);
    }
    world.pass(15'000);
    const std::vector<LoggedRecord> wills = world.read_all("mqtt");
    REQUIRE(wills.size() == 1);
    CHECK(wills.front().key == "w/later");
}

TEST_CASE("a will gets through although each write outlasts a transaction's usual time", "[ages]") {
    MqttWorld world(1, 1);
    mq::Connect connect = clean_connect("d");
    connect.will = mq::Will{"state", as_bytes("offline"), kQos1};
    {
        ScriptedClient device(world, connect);
        device.publish("state", "online");
        world.around.response_delay_us = [](std::size_t, const RequestBody& body) -> std::uint64_t {
            return std::holds_alternative<ProduceManyRequest>(body) ? 7'000'000 : 0;
        };
    }
    world.pass(60'000);
    CHECK(world.read_all("mqtt").back().value == "offline");
}

}  // namespace sedge::sim
