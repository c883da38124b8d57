// Takeovers, wills, expiry and permissions.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {

using mq::Reason;

TEST_CASE("a second connection takes the session over, at the same node or another", "[sessions]") {
    const std::size_t node = GENERATE(0U, 1U);
    MqttWorld world(1, 3);
    ScriptedClient watcher(world, clean_connect("w"), 2);
    watcher.subscribe({"state", kQos1});
    ScriptedClient first(world, with_will(lasting_connect("d"), "state"));
    first.subscribe({"orders", kQos1});
    ScriptedClient second(world, lasting_connect("d"), node);
    CHECK(first.await_close() == Reason::session_taken_over);
    CHECK(second.session_present);
    second.publish("state", "back");
    CHECK(watcher.take(2) == Texts{"gone", "back"});
    watcher.publish("orders", "1");
    CHECK(second.take(1) == Texts{"1"});
    ScriptedClient fresh(world, clean_connect("d"));
    CHECK_FALSE(fresh.session_present);
    watcher.publish("orders", "2");
    CHECK(fresh.take(0).empty());
}

TEST_CASE("a will follows silence, its delay and the session's end, but no DISCONNECT", "[sessions]") {
    MqttWorld world(2, 1);
    ScriptedClient watcher(world, clean_connect("w"));
    watcher.subscribe({"#", kQos1});
    ScriptedClient(world, with_will(clean_connect("polite"), "polite")).disconnect();
    ScriptedClient(world, with_will(lasting_connect("back"), "back", 3)).socket->close();
    ScriptedClient(world, with_will(lasting_connect("late"), "late", 4)).socket->close();
    ScriptedClient(world, with_will(lasting_connect("ended", 6), "ended", 100)).socket->close();
    mq::Connect silent = with_will(clean_connect("silent"), "silent");
    silent.keep_alive_s = 1;
    CHECK(ScriptedClient(world, silent).await_close() == Reason::keep_alive_timeout);
    ScriptedClient back(world, lasting_connect("back"));
    CHECK(watcher.take(1).size() == 1);
    world.pass(8'000);
    Texts topics;
    for (const GotMessage& each : watcher.messages) topics.push_back(each.topic);
    CHECK(topics == Texts{"silent", "late", "ended"});
    CHECK(counters_of(world).sessions == 3);
    CHECK(counters_of(world).expired_sessions == 1);
}

TEST_CASE("health hears of a will that is too large for its topic", "[sessions]") {
    MqttWorld world(1, 1);
    REQUIRE(world.ask(CreateTopicRequest{"mqtt", 1, 1, {{"max_batch_bytes", "4KB"}}}).error() == nullptr);
    const std::string payload(10'000, 'x');
    mq::Connect connect = clean_connect("d");
    connect.will = mq::Will{"w/d", as_bytes(payload), kQos1};
    ScriptedClient(world, connect).socket->close();
    CHECK(world.until([&] { return counters_of(world).gaps == 1; }));
}

TEST_CASE("the other nodes publish the wills of a node that stays dead", "[sessions]") {
    MqttWorld world(3, 3);
    ScriptedClient watcher(world, clean_connect("w"), 1);
    watcher.subscribe({"state", kQos1});
    ScriptedClient device(world, with_will(clean_connect("d"), "state"), 0);
    world.end(0, true);
    world.pass(60'000);
    CHECK(watcher.take(1) == Texts{"gone"});
    CHECK(world.until([&] { return counters_of(world, 1).sessions == 1; }, 70'000));
    CHECK(watcher.take(0).empty());
}

TEST_CASE("a node that was cut off does not overwrite a newer retained message", "[sessions]") {
    MqttWorld world(4, 3);
    ScriptedClient first(world, lasting_connect("d"), 0);
    first.publish("state", "0", kQos1, true);
    world.site.isolate(0, 25'000'000);
    first.socket->send(mq::Publish{"state", as_bytes("1"), kQos1, true, false, 77});
    world.pass(3'000);
    ScriptedClient second(world, lasting_connect("d"), 1);
    for (const char* payload : {"1", "2"}) second.publish("state", payload, kQos1, true);
    world.pass(30'000);
    second.subscribe({"state", kQos1});
    CHECK(second.take(1) == Texts{"2"});
    CHECK(world.read_all("mqtt").back().value == "2");
}

TEST_CASE("a topic without a leader holds up only its own publishers", "[sessions]") {
    MqttWorld world(9, 3, {.rules = {{"lost/#", "lost"}}});
    const gateway::Reply created = world.ask(CreateTopicRequest{"lost", 1, 1, {}});
    const std::string& holder = std::get<TopicResponse>(created.body).topic.partitions.at(0).replicas.at(0);
    const std::size_t down = std::stoul(holder.substr(1)) - 1, up = (down + 1) % 3;
    ScriptedClient device(world, with_will(lasting_connect("d"), "lost/will"), down);
    ScriptedClient stuck(world, lasting_connect("s"), up), other(world, lasting_connect("o"), up);
    for (const char* topic : {"lost/a", "fine"}) stuck.publish(topic, "first", kQos2);
    world.end(down, false);
    stuck.socket->send(mq::Publish{"lost/a", as_bytes("second"), kQos2, false, false, 77});
    for (int count = 0; count < 100; ++count) {
        REQUIRE(other.publish("fine", "x", kQos2) == Reason::success);
        world.pass(count < 50 ? 10 : 600);
    }
    const ScriptedClient back(world, lasting_connect("d"), up);
    CHECK((back.connack == Reason::success && back.session_present));
    CHECK_FALSE(stuck.responses.contains(77));
    world.site.start(down);
    CHECK(world.until([&] { return stuck.responses.contains(77); }));
    CHECK(world.read_all("lost").size() == 2);
    CHECK(world.read_all("mqtt").size() == 101);
}

TEST_CASE("pings pass a packet that waits for an outage to end", "[sessions]") {
    MqttWorld world(9, 3);
    ScriptedClient device(world, lasting_connect("d"));
    device.publish("t/a", "1", kQos2);
    world.site.isolate(0, 12'000'000);
    device.socket->send(mq::Publish{"t/a", as_bytes("2"), kQos2, false, false, 7});
    if (GENERATE(false, true)) device.socket->send(mq::Subscribe{8, {{"other", kQos1}}});
    for (std::size_t pings = 1; pings <= 3; ++pings) {
        device.socket->send(mq::Publish{"t/a", as_bytes(std::to_string(2 + pings))});
        device.socket->send(mq::Pingreq{});
        CHECK(world.until([&] { return device.pongs == pings; }, 1'000));
        world.pass(2'000);
    }
    device.publish("t/a", "6");
    Texts logged;
    for (const LoggedRecord& each : world.read_all("mqtt")) logged.push_back(each.value);
    CHECK(logged == Texts{"1", "2", "3", "4", "5", "6"});
    CHECK(device.pongs == 3);
}

TEST_CASE("the publishes of a client that does not wait for CONNACK are stored", "[sessions]") {
    MqttWorld world(5, 1);
    {
        ScriptedClient client(world, with_will(clean_connect("hasty", mq::Version::v311), "will"), 0, false);
        client.socket->send(mq::Publish{"a", as_bytes("1")});
        client.socket->send(mq::Disconnect{});
    }
    world.pass(3'000);
    const auto records = world.read_all("mqtt");
    CHECK((records.size() == 1 && records.front().key == "a"));
}

TEST_CASE("the engine starts again when its sessions' topic is deleted", "[sessions]") {
    MqttWorld world(6, 1);
    ScriptedClient client(world, lasting_connect("d"));
    REQUIRE(world.ask(DeleteTopicRequest{"__mqtt_sessions"}).error() == nullptr);
    CHECK(client.await_close() == Reason::server_busy);
    ScriptedClient again(world, lasting_connect("d"));
    CHECK((again.connack == Reason::success && !again.session_present));
}

TEST_CASE("the engine's topics get as many replicas as nodes live, and more later", "[sessions]") {
    MqttWorld world(10, 3);
    for (const std::size_t node : {0U, 2U}) world.end(node, false);
    world.site.start(0);
    world.pass(5'000);
    ScriptedClient client(world, lasting_connect("d"));
    client.publish("a", "b");
    const auto replicas = [&](std::string_view topic) {
        const gateway::Reply reply = world.ask(DescribeTopicRequest{topic});
        return std::get<TopicResponse>(reply.body).topic.partitions.at(0).isr.size();
    };
    CHECK((replicas("__mqtt_sessions") == 2 && replicas("mqtt") == 2));
    world.site.start(2);
    REQUIRE(world.until([&] { return world.site.node(2).broker().partitions().size() == 2; }));
    world.pass(100);
    client.publish("a", "b", kQos1, true);
    CHECK(replicas("__mqtt_retained") == 3);
    world.pass(10'000);
    CHECK((replicas("__mqtt_sessions") == 3 && replicas("mqtt") == 3));
    REQUIRE(world.ask(AlterTopicRequest{"__mqtt_sessions", {{"replicas", "2"}}}).error() == nullptr);
    world.pass(15'000);
    CHECK(replicas("__mqtt_sessions") == 2);
    CHECK(client.socket->is_open());
}

TEST_CASE("a client id belongs to its user", "[sessions]") {
    MqttWorld world(7, 3);
    world.around.users = {{"ann", {}}, {"bob", {}}};
    ScriptedClient ann(world, as_user(lasting_connect("d"), "ann"));
    for (const std::size_t node : {0U, 1U}) {
        CHECK(ScriptedClient(world, as_user(clean_connect("d"), "bob"), node).connack == Reason::not_authorized);
    }
    world.pass(500);
    CHECK(ann.socket->is_open());
    ann.disconnect();
    CHECK(ScriptedClient(world, as_user(clean_connect("d"), "bob"), 1).connack == Reason::not_authorized);
    ScriptedClient admin(world, as_user(lasting_connect("a"), "admin"));
    CHECK(admin.publish("any", "topic") == Reason::success);
    admin.disconnect();
    CHECK(ScriptedClient(world, as_user(lasting_connect("a"), "bob")).connack == Reason::not_authorized);
    world.around.users.erase("ann");
    world.on_access_changed();
    ScriptedClient bob(world, as_user(lasting_connect("d"), "bob"), 1);
    CHECK((bob.connack == Reason::success && !bob.session_present));
}

TEST_CASE("permissions hold for publishes, subscriptions, retained messages and wills", "[sessions]") {
    MqttWorld world(8, 1, {.rules = {{"open/#", "open"}}});
    const auto grant = [&](std::vector<Permission> permissions) {
        world.around.users["ann"] = std::move(permissions);
        world.on_access_changed();
    };
    grant({{Operation::read, ResourceKind::topic, "open"}, {Operation::write, ResourceKind::topic, "op*"}});
    ScriptedClient admin(world, clean_connect("admin"));
    admin.publish("secret", "hidden", kQos1, true);
    admin.publish("open/a", "kept", kQos1, true);
    CHECK(ScriptedClient(world, as_user(with_will(clean_connect("x"), "secret"), "ann")).connack ==
          Reason::not_authorized);
    CHECK_FALSE(ScriptedClient(world, as_user(clean_connect("x", mq::Version::v311), "ann")).publish("secret", "no"));
    ScriptedClient ann(world, as_user(with_will(clean_connect("a"), "open/will"), "ann"));
    CHECK(ann.publish("secret", "no", kQos2, true) == Reason::not_authorized);
    CHECK(ann.subscribe({"secret"}) == Reason::not_authorized);
    CHECK(ann.subscribe({"$share/g/#"}) == Reason::not_authorized);
    CHECK(ann.subscribe({"#"}) == Reason::success);
    CHECK(ann.subscribe({"$share/g/open/jobs"}) == Reason::success);
    admin.publish("secret", "hidden");
    CHECK(ann.publish("open/a", "mine") == Reason::success);
    CHECK(ann.take(2) == Texts{"kept", "mine"});

    admin.subscribe({"$share/g/open/jobs", kQos1});
    grant({});
    for (int job = 0; job < 4; ++job) admin.publish("open/jobs", "job");
    CHECK(admin.take(4) == Texts(4, "job"));
    CHECK(ann.publish("open/a", "no") == Reason::not_authorized);
    CHECK(ann.take(0).empty());
    ann.socket->close();
    world.pass(1'000);
    CHECK(world.read_all("open").size() == 6);
    CHECK(world.read_all("mqtt").size() == 2);
}

}  // namespace sedge::sim
