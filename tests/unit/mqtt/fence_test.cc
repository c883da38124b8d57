// A client moves on while its former node still has publishes of it.
#include "node/core/peer/peer_envelope.h"
#include "schema/topics/mqtt_topics.h"
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

Texts values_in(MqttWorld& world, std::string_view topic) {
    Texts values;
    for (const LoggedRecord& each : world.read_all(topic)) values.push_back(each.value);
    return values;
}

// Creates the default topic on one node, and returns another.
std::size_t create_elsewhere(MqttWorld& world) {
    const gateway::Reply created = world.ask(CreateTopicRequest{"mqtt", 1, 1, {}});
    return std::stoul(std::get<TopicResponse>(created.body).topic.partitions.at(0).replicas.at(0).substr(1)) % 3;
}

// The node hears nothing of the sessions' log, although gossip finds it alive. Its writes to that log hang too.
void hide_sessions_from(MqttWorld& world, std::size_t deaf, std::uint64_t duration_ms) {
    const VirtualClock& clock = world.time.clock;
    world.around.request_delay_us = [deaf, &clock, until_us = clock.now_us() + duration_ms * 1000](
                                        std::size_t node, const RequestBody& request) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&request);
        const auto* produce = std::get_if<ProduceRequest>(&request);
        const std::string_view topic = fetch != nullptr ? fetch->topic : produce != nullptr ? produce->topic : "";
        return node == deaf && topic == kMqttSessionsTopic ? until_us - std::min(until_us, clock.now_us()) : 0;
    };
    world.pass(3'000);
}

}  // namespace

TEST_CASE("a late batch does not follow its client's newer messages, however late it is", "[fence]") {
    const std::uint64_t stall_ms = GENERATE(1'500U, 4'000U, 70'000U);
    const bool leader_restarts = GENERATE(false, true);
    const bool is_clean = GENERATE(false, true);
    CAPTURE(stall_ms, leader_restarts, is_clean);
    MqttWorld world(1, 3);
    const std::size_t former = create_elsewhere(world), next = (former + 1) % 3, leader = (former + 2) % 3;
    const mq::Connect connect = is_clean ? clean_connect("d") : lasting_connect("d");
    ScriptedClient first(world, connect, former), neighbour(world, lasting_connect("n"), former);
    first.publish("t/a", "1");
    world.site.stall_forwarding(former, stall_ms * 1000);
    first.socket->send(mq::Publish{"t/a", as_bytes("late"), kQos1, false, false, 77});
    neighbour.socket->send(mq::Publish{"t/b", as_bytes("neighbour's"), kQos1, false, false, 77});
    world.pass(100);
    ScriptedClient(world, connect, next).publish("t/a", "2");
    if (leader_restarts) {
        world.end(leader, false);
        world.site.start(leader);
    }
    REQUIRE(world.until([&] { return neighbour.responses.contains(77); }, 120'000));
    CHECK(values_in(world, "mqtt") == Texts{"1", "2", "neighbour's"});
}

TEST_CASE("a late batch of a session that was never stored does not follow its client's newer messages", "[fence]") {
    const bool is_staged = GENERATE(false, true), stays_open = GENERATE(false, true);
    CAPTURE(is_staged, stays_open);
    MqttWorld world(1, 3);
    const std::size_t former = create_elsewhere(world);
    ScriptedClient neighbour(world, lasting_connect("n"), former);
    neighbour.publish("t/b", "first");
    hide_sessions_from(world, former, 25'000);
    ScriptedClient provisional(world, clean_connect("d"), former);
    CHECK(provisional.publish("t/a", "1") == mq::Reason::success);
    world.site.stall_forwarding(former, 2'000'000);
    provisional.socket->send(mq::Publish{"t/a", as_bytes("late"), kQos1, false, false, 77});
    world.pass(100);
    if (!stays_open) provisional.socket->close();
    ScriptedClient next(world, is_staged ? lasting_connect("d") : clean_connect("d"), (former + 1) % 3);
    next.publish("t/a", "2", is_staged ? kQos2 : kQos1);
    world.pass(30'000);
    CHECK(neighbour.publish("t/b", "last") == mq::Reason::success);
    CHECK(values_in(world, "mqtt") == Texts{"first", "1", "2", "last"});
    CHECK(next.socket->is_open());
}

TEST_CASE("the messages of a session that was never stored get through, however busy the other nodes are", "[fence]") {
    MqttWorld world(1, 3);
    const std::size_t slow = create_elsewhere(world), other = (slow + 1) % 3;
    ScriptedClient(world, lasting_connect("n"), slow).publish("t/b", "first");
    hide_sessions_from(world, slow, 15'000);
    ScriptedClient(world, clean_connect("visitor"), other).publish("t/b", "x");
    {
        const ScriptedClient sensor(world, clean_connect("d"), slow);
        sensor.socket->send(mq::Publish{"t/a", as_bytes("reading"), kQos0});
    }
    world.around.response_delay_us = [slow](std::size_t node, const RequestBody&) -> std::uint64_t {
        return node == slow ? 500'000 : 0;
    };
    for (const std::uint64_t until_ms = world.time.clock.now_ms() + 25'000; world.time.clock.now_ms() < until_ms;)
        ScriptedClient(world, clean_connect("visitor"), other).publish("t/b", "x");
    const Texts values = values_in(world, "mqtt");
    CHECK(std::ranges::count(values, "reading") == 1);
    CHECK(values.back() == "x");
}

TEST_CASE("a batch that is stored, but not acknowledged before a takeover, is stored once", "[fence]") {
    MqttWorld world(1, 3);
    const std::size_t former = create_elsewhere(world);
    ScriptedClient first(world, lasting_connect("d"), former), neighbour(world, lasting_connect("n"), former);
    first.publish("t/a", "1");
    world.pass(100);
    bool loses_replies = true;
    world.site.tamper_with_peers([&](Buffer& frame) {
        const auto envelope = node::decode_peer_envelope(frame);
        if (loses_replies && envelope && envelope->kind == node::PeerKind::forward_reply &&
            envelope->to.value == world.site.node(former).id())
            frame.assign(1, std::byte{});
    });
    neighbour.socket->send(mq::Publish{"t/b", as_bytes("once"), kQos1, false, false, 77});
    world.pass(100);
    ScriptedClient(world, lasting_connect("d"), (former + 1) % 3).publish("t/a", "2");
    loses_replies = false;
    REQUIRE(world.until([&] { return neighbour.responses.contains(77); }, 60'000));
    world.site.tamper_with_peers({});
    CHECK(values_in(world, "mqtt") == Texts{"1", "once", "2"});
}

TEST_CASE("clients that come and go in order hold up no node that reads the sessions slowly", "[fence]") {
    MqttWorld world(1, 3);
    ScriptedClient slow(world, lasting_connect("slow"), 0);
    slow.publish("t/a", "first");
    world.around.response_delay_us = [](std::size_t node, const RequestBody& request) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&request);
        return node == 0 && fetch != nullptr && fetch->topic == kMqttSessionsTopic ? 60'000'000 : 0;
    };
    world.pass(3'000);
    for (std::size_t round = 0; round < 6; ++round) {
        ScriptedClient sensor(world, lasting_connect("sensor"), 1 + round % 2);
        sensor.publish("t/b", "x");
        sensor.disconnect();
        world.pass(200);
        CHECK(slow.publish("t/a", "next") == mq::Reason::success);
    }
}

TEST_CASE("a late write of its former holder brings no ended session back", "[fence]") {
    MqttWorld world(1, 3);
    ScriptedClient first(world, lasting_connect("d"), 0);
    first.subscribe({"t/#", kQos1});
    const std::uint64_t deaf_until_us = world.time.clock.now_us() + 100'000'000;
    world.around.response_delay_us = [&](std::size_t node, const RequestBody& request) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&request);
        const bool is_late = node == 0 && fetch != nullptr && fetch->topic == kMqttSessionsTopic;
        return is_late ? deaf_until_us - std::min(deaf_until_us, world.time.clock.now_us()) : 0;
    };
    world.pass(3'000);
    ScriptedClient(world, clean_connect("d"), 1).disconnect();
    REQUIRE(world.until([&] { return counters_of(world, 1).sessions == 0; }, 80'000));
    first.disconnect();
    world.pass(50'000);
    CHECK(!ScriptedClient(world, lasting_connect("d"), 2).session_present);
}

TEST_CASE("a relayed message whose batch is stored late does not reach a subscriber that has moved", "[fence]") {
    MqttWorld world(1, 3);
    const std::size_t former = create_elsewhere(world);
    ScriptedClient publisher(world, clean_connect("p"), former), first(world, lasting_connect("s"), former);
    publisher.publish("other", "x");
    first.subscribe({"t/#", kQos1});
    world.site.stall_forwarding(former, 6'000'000);
    publisher.socket->send(mq::Publish{"t/a", as_bytes("once"), kQos0});
    REQUIRE(first.take(1) == Texts{"once"});
    CHECK(ScriptedClient(world, lasting_connect("s"), (former + 1) % 3).take(1).empty());
    CHECK(values_in(world, "mqtt") == Texts{"x", "once"});
}

TEST_CASE("a floor from a log of sessions that is gone stops no publish", "[fence]") {
    MqttWorld world(1, 1);
    ScriptedClient(world, lasting_connect("d")).publish("t/a", "1");
    Buffer header;
    encode_request(1, ListOffsetsRequest{"mqtt", {}, ListOffsetsRequest::At::end}, header);
    RequestStamp seal;
    seal.fence.needs = 1'000'000;
    world.site.send(0, world.site.node(0).nonce(), "former engine", std::move(header), {}, seal);
    CHECK(ScriptedClient(world, lasting_connect("d")).publish("t/a", "2") == mq::Reason::success);
}

}  // namespace sedge::sim
