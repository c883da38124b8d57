// Shared subscriptions whose members cannot all take messages: they lack permissions, or they stall.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

void let_read(MqttWorld& world, const std::string& user, const Texts& topics) {
    std::vector<Permission>& permissions = world.around.users[user] = {};
    for (const std::string& each : topics) permissions.push_back({Operation::read, ResourceKind::topic, each});
    world.on_access_changed();
    world.pass(1'000);
}

}  // namespace

TEST_CASE("a member that a new rule shuts out gets the share's backlog once it has the permission", "[shares]") {
    MqttWorld world(1, 3);
    let_read(world, "worker", {"mqtt"});
    ScriptedClient publisher(world, clean_connect("")), worker(world, as_user(lasting_connect("w"), "worker"), 1);
    worker.subscribe({"$share/g/t/#", kQos1});
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    world.pass(2'000);
    for (const char* job : {"1", "2"}) publisher.publish("t/a", job);
    CHECK(worker.take(0).empty());
    CHECK(world.around.problems[mq::MqttProblem::not_authorized] > 0);
    let_read(world, "worker", {"mqtt", "moved"});
    CHECK(worker.take(2) == Texts{"1", "2"});
}

TEST_CASE("a member that has lost its permission holds up no member at another node", "[shares]") {
    MqttWorld world(1, 3);
    let_read(world, "worker", {"mqtt"});
    ScriptedClient other(world, clean_connect("o")), worker(world, as_user(lasting_connect("w"), "worker"), 1);
    for (ScriptedClient* each : {&other, &worker}) each->subscribe({"$share/g/t/#", kQos1});
    let_read(world, "worker", {});
    for (int job = 0; job < 16; ++job) other.publish("t/a", "job");
    CHECK(other.take(16).size() == 16);
    CHECK(worker.messages.empty());
}

TEST_CASE("a node tells of its stalled members while a member elsewhere could take their messages", "[shares]") {
    MqttWorld world(1, 3);
    mq::Connect narrow = clean_connect("w");
    narrow.properties.receive_maximum = 1;
    ScriptedClient other(world, clean_connect("o")), worker(world, narrow, 1);
    worker.subscribe({"$share/g/t/#", kQos1});
    worker.acknowledges = false;
    const auto publish_jobs = [&] {
        for (int job = 0; job < 16; ++job) other.publish("t/a", "job");
    };
    publish_jobs();
    world.pass(70'000);
    CHECK(counters_of(world, 1).stalled_share.empty());
    other.subscribe({"$share/g/t/#", kQos1});
    world.pass(5'000);
    publish_jobs();
    world.pass(70'000);
    CHECK(counters_of(world, 1).stalled_share == "$share/g/t/#");
    CHECK(counters_of(world, 0).stalled_share.empty());
    worker.socket->close();
    world.pass(10'000);
    CHECK(counters_of(world, 1).stalled_share.empty());
    CHECK(other.messages.size() == 32);
}

TEST_CASE("a record of a former topic goes to a member that may read it, or is reported", "[shares]") {
    MqttWorld world(1, 1);
    let_read(world, "old", {"mqtt", "moved"});
    let_read(world, "new", {"moved"});
    const bool is_present = GENERATE(false, true);
    mq::Connect narrow = as_user(lasting_connect("o"), "old");
    narrow.properties.receive_maximum = 1;
    ScriptedClient old(world, narrow);
    old.subscribe({"$share/g/t/#", kQos1});
    old.socket->set_reading(false);
    if (!is_present) old.socket->close();
    ScriptedClient publisher(world, clean_connect(""));
    for (const char* job : {"1", "2", "3"}) publisher.publish("t/a", job);
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    publisher.publish("t/a", "4");
    ScriptedClient newcomer(world, as_user(clean_connect("n"), "new"));
    newcomer.subscribe({"$share/g/t/#", kQos1});
    world.pass(2'000);
    old.socket->set_reading(true);
    world.pass(2'000);
    CHECK(old.messages.size() + newcomer.messages.size() == (is_present ? 4 : 1));
    CHECK(counters_of(world).gaps == (is_present ? 0 : 3));
}

}  // namespace sedge::sim
