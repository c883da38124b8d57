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

}  // namespace sedge::sim
