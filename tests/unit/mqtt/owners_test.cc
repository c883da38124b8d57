// Whose a session is, when its user is removed and another one gets the name.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

constexpr UserId kFirstUser = 7, kSecondUser = 5;

// The user "u", in place of any earlier one.
void put_user(MqttWorld& world, UserId id) {
    world.around.users["u"] = {{Operation::manage, ResourceKind::topic, "*"}};
    world.around.user_ids["u"] = id;
    world.on_access_changed();
}

mq::Connect device_of_user() { return as_user(with_will(lasting_connect("d"), "w/d"), "u"); }

}  // namespace

TEST_CASE("restored sessions wait for a user that no node has seen yet", "[owners]") {
    MqttWorld world(1, 1);
    world.around.logins_have_ids = false;
    const std::vector<Permission> permissions{{Operation::read, ResourceKind::topic, "*"}};
    world.around.users["u"] = permissions;
    ScriptedClient(world, as_user(lasting_connect("d"), "u")).disconnect();
    world.pass(1'000);
    world.around.users.clear();
    world.end(0, true);
    world.site.start(0);
    world.pass(900'000);
    world.around.users["u"] = permissions;
    world.around.logins_have_ids = true;
    world.on_access_changed();
    CHECK(ScriptedClient(world, as_user(lasting_connect("d"), "u")).session_present);
}

TEST_CASE("the others end the session of a removed user at a silent node, before a namesake comes", "[owners]") {
    MqttWorld world(1, 3);
    world.around.logins_have_ids = GENERATE(false, true);
    const std::vector<Permission> all{{Operation::write, ResourceKind::topic, "*"}};
    world.around.users["u"] = all;
    ScriptedClient device(world, as_user(with_will(lasting_connect("d"), "w/d"), "u"), 2);
    device.publish("t/a", "1");
    world.pass(2'000);
    world.end(2, true);
    world.around.users.clear();
    world.on_access_changed();
    world.pass(1'000);
    world.around.users["u"] = all;
    world.on_access_changed();
    world.pass(GENERATE(0U, 8'000U));
    world.site.start(2);
    world.pass(8'000);
    CHECK(world.read_all("mqtt").size() == 1);
    CHECK_FALSE(ScriptedClient(world, as_user(lasting_connect("d"), "u"), 2).session_present);
}

TEST_CASE("a namesake gets neither the session nor the will, although no node has seen the removal", "[owners]") {
    MqttWorld world(1, 1);
    put_user(world, GENERATE(kUnnumberedUser, kFirstUser));
    ScriptedClient device(world, device_of_user());
    device.subscribe({"t/#", kQos1});
    device.publish("t/a", "1");
    world.end(0, true);
    put_user(world, kSecondUser);
    world.site.start(0);
    world.pass(GENERATE(0U, 15'000U));
    ScriptedClient namesake(world, device_of_user());
    CHECK((namesake.connack == Reason::success && !namesake.session_present));
    world.pass(15'000);
    CHECK(namesake.socket->is_open());
    CHECK(world.read_all("mqtt").size() == 1);
}

TEST_CASE("a connection's will does not go out with the permissions of a namesake", "[owners]") {
    MqttWorld world(1, 1);
    put_user(world, kFirstUser);
    ScriptedClient device(world, device_of_user());
    device.publish("t/a", "1");
    put_user(world, kSecondUser);
    device.socket->close();
    world.pass(15'000);
    CHECK(world.read_all("mqtt").size() == 1);
    CHECK(counters_of(world).sessions == 0);
}

TEST_CASE("a node that has missed the new user leaves that user's session alone", "[owners]") {
    MqttWorld world(1, 3);
    world.around.late_user_ids[1] = {{"u", kFirstUser}};
    put_user(world, kSecondUser);
    ScriptedClient(world, device_of_user(), 0).disconnect();
    CHECK(ScriptedClient(world, device_of_user(), 1).connack != Reason::success);
    world.pass(30'000);
    world.around.late_user_ids.clear();
    world.on_access_changed();
    CHECK(ScriptedClient(world, device_of_user(), 1).session_present);
}

TEST_CASE("a user keeps its sessions when an older node drops its id", "[owners]") {
    MqttWorld world(1, 1);
    put_user(world, kFirstUser);
    ScriptedClient(world, device_of_user()).disconnect();
    put_user(world, kUnnumberedUser);
    world.pass(15'000);
    CHECK(ScriptedClient(world, device_of_user()).session_present);
}

}  // namespace sedge::sim
