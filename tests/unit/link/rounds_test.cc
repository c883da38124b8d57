// A link with `every_ms`.
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

// Its first round is over.
struct RoundsRig : LinkRig {
    RoundsRig(Way way, std::vector<TopicPriority> priorities = {}) : LinkRig(way) {
        for (const char* topic : {"t", "alarms"}) {
            create_topic(source, topic);
            write(topic, 1, 10);
        }
        LinkDefinition link = link_of({"t", "alarms"});
        link.every_ms = 300'000;
        link.topic_priorities = std::move(priorities);
        create(link);
        world.pass(30 * kSecondUs);
        REQUIRE(copied("t") == 1);
    }
};

}  // namespace

TEST_CASE("A link is silent between long rounds, and compresses their records together", "[rounds]") {
    RoundsRig rig(GENERATE(Way::push, Way::pull));
    const std::uint64_t before = rig.line_bytes();
    for (int i = 0; i < 250; ++i) {
        rig.write("t", 1, 100, 0, true);
        rig.world.pass(kSecondUs);
    }
    CHECK(rig.line_bytes() == before);
    CHECK(!rig.status().stall);
    CHECK(rig.seconds_until("t", 251) < 25);
    CHECK(rig.line_bytes() - before < 250 * 40);
    CHECK(rig.line.dials() == 2);
}

TEST_CASE("A raised topic does not wait for the round, and a resume begins one", "[rounds]") {
    RoundsRig rig(GENERATE(Way::push, Way::pull), {{"alarms", 9}});
    rig.write("t", 1, 10);
    rig.write("alarms", 1, 10);
    CHECK(rig.seconds_until("alarms", 2) < 1);
    rig.world.ask(rig.site, AlterLinkRequest{"up", false});
    CHECK(rig.seconds_until("t", 2) < 3);
}

TEST_CASE("A round that meets a dead line stalls, and ends when the line is back", "[rounds]") {
    RoundsRig rig(GENERATE(Way::push, Way::pull));
    rig.write("t", 1, 10);
    rig.line.go_down(400 * kSecondUs);
    rig.world.pass(399 * kSecondUs);
    CHECK(rig.status().state == LinkState::stalled);
    CHECK(rig.seconds_until("t", 2) < 30);
}

TEST_CASE("A round lets retention pass the records that its filter has left out", "[rounds]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.source, "t");
    rig.write("t", 5, 10);
    LinkDefinition link = rig.link_of({"t"});
    link.every_ms = 300'000;
    link.keys = {"rare"};
    rig.create(link);
    rig.world.pass(30 * kSecondUs);
    CHECK(rig.status().topics.at(0).partitions.at(0).sent == Offset{5});
}

TEST_CASE("A stalled link does not hang up, so its stall ends with the cause", "[rounds]") {
    LinkRig rig(Way::pull);
    LinkDefinition link = rig.link_of({"t"});
    link.every_ms = 3'600'000;
    rig.create(link);
    rig.world.pass(30 * kSecondUs);
    CHECK(rig.status().stall);
    rig.create_topic(rig.source, "t");
    rig.world.pass(30 * kSecondUs);
    CHECK(!rig.status().stall);
}

TEST_CASE("A raised topic that is made between the rounds is pulled at once", "[rounds]") {
    LinkRig rig(Way::pull);
    LinkDefinition link = rig.link_of({"*"});
    link.every_ms = 3'600'000;
    link.topic_priorities = {{"alarms", 9}};
    rig.create(link);
    rig.world.pass(30 * kSecondUs);
    rig.create_topic(rig.source, "alarms");
    rig.write("alarms", 1, 10);
    CHECK(rig.seconds_until("alarms", 1) < 5);
}

TEST_CASE("A link hangs up although its keep-alive never rests for a second", "[rounds]") {
    LinkRig rig(Way::push, kSlowLine);
    LinkDefinition link = rig.link_of({"t"});
    link.every_ms = 3'600'000;
    link.keep_alive_ms = 1'000;
    rig.create(link);
    rig.world.pass(10 * kSecondUs);
    const std::uint64_t before = rig.line_bytes();
    rig.world.pass(10 * kSecondUs);
    CHECK(rig.line_bytes() == before);
}

}  // namespace sedge::sim
