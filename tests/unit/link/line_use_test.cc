// How a link uses its line. All times are virtual, so they do not depend on the machine.
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

// Of records that do not compress, in stored batches of 1 MB.
void write_backlog(LinkRig& rig, const std::string& topic, std::uint32_t batches, std::uint32_t partitions = 1) {
    rig.create_topic(rig.source, topic, partitions);
    for (std::uint32_t i = 0; i < batches; ++i) rig.write(topic, 1'000, 1'000, i % partitions);
}

// The part of the line's rate that carries the records' values, from the first record on.
double backfill_share(Way way, const LineShape& shape, std::uint32_t batches) {
    LinkRig rig(way, shape);
    write_backlog(rig, "t", batches);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 1);
    const auto left_bytes = static_cast<double>((batches * 1'000 - rig.copied("t")) * 1'000);
    const double share =
        left_bytes / rig.seconds_until("t", batches * 1'000) / static_cast<double>(shape.bytes_per_second);
    CHECK(rig.line.dials() == 1);
    return share;
}

}  // namespace

TEST_CASE("A backfill fills a slow line and a long one", "[line_use]") {
    const Way way = GENERATE(Way::push, Way::pull);
    CAPTURE(way);
    CHECK(backfill_share(way, kSlowLine, 1) > 0.8);
    CHECK(backfill_share(way, kLongLine, 20) > 0.8);
}

TEST_CASE("An alarm passes a backlog within seconds on a slow line", "[line_use]") {
    const Way way = GENERATE(Way::push, Way::pull);
    const bool has_own_link = GENERATE(false, true);
    CAPTURE(way, has_own_link);
    LinkRig rig(way, kSlowLine);
    write_backlog(rig, "bulk", 6, 6);
    rig.create_topic(rig.source, "alarms");
    LinkDefinition urgent = rig.link_of({"alarms"}, "urgent");
    urgent.priority = 1;
    if (has_own_link) rig.create(urgent);
    rig.create(has_own_link ? rig.link_of({"bulk"}) : rig.link_of({"bulk", "alarms"}));
    for (std::uint64_t alarms = 1; alarms <= 5; ++alarms) {
        rig.world.pass(13 * kSecondUs);
        rig.write("alarms", 1, 100);
        CHECK(rig.seconds_until("alarms", alarms) < 5);
    }
    CHECK(rig.copied("bulk") > 200);
}

TEST_CASE("A backlog of a higher priority gets the line", "[line_use]") {
    const Way way = GENERATE(Way::push, Way::pull);
    const bool has_own_link = GENERATE(false, true);
    CAPTURE(way, has_own_link);
    LinkRig rig(way, {50'000, 100'000});
    write_backlog(rig, "bulk", 1);
    write_backlog(rig, "events", 1);
    LinkDefinition link = has_own_link ? rig.link_of({"events"}, "urgent") : rig.link_of({"*"});
    link.topic_priorities = {{"events", 1}};
    rig.create(link);
    if (has_own_link) rig.create(rig.link_of({"bulk"}));
    rig.seconds_until("events", 1'000);
    CHECK(rig.copied("bulk") < 100);
    CHECK(rig.seconds_until("bulk", 1'000) < 25);
}

TEST_CASE("An alarm gets through soon after a fast line has become slow", "[line_use]") {
    LinkRig rig(GENERATE(Way::push, Way::pull), kLongLine);
    write_backlog(rig, "bulk", 8);
    rig.create_topic(rig.source, "alarms");
    rig.create(rig.link_of({"*"}));
    rig.seconds_until("bulk", 1'500);
    rig.line.reshape(kSlowLine);
    rig.world.pass(5 * kSecondUs);
    rig.write("alarms", 1, 100);
    CHECK(rig.seconds_until("alarms", 1) < 20);
}

TEST_CASE("Memory grows neither with the backlog nor with the partitions", "[line_use]") {
    LinkRig rig(GENERATE(Way::push, Way::pull), {100'000, 50'000});
    rig.create_topic(rig.source, "t", 16);
    rig.create(rig.link_of({"t"}));
    rig.await(LinkState::caught_up);
    for (std::uint32_t i = 0; i < 16; ++i) rig.write("t", 100, 10'000, i);
    rig.seconds_until("t", 200);
    CHECK(rig.world.runner(rig.site).most_buffered_bytes() < 6'000'000);
}

TEST_CASE("A rate limit holds, and the status predicts the end", "[line_use]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    write_backlog(rig, "t", 2);
    LinkDefinition link = rig.link_of({"t"});
    link.rate = 50'000;
    rig.create(link);
    rig.world.pass(20 * kSecondUs);
    const LinkStatus status = rig.status();
    CHECK(status.state == LinkState::catching_up);
    CHECK(static_cast<double>(status.rate) == Approx(50'000).epsilon(0.1));
    CHECK(static_cast<double>(rig.line_bytes()) == Approx(20 * 50'000).epsilon(0.1));
    CHECK(static_cast<double>(status.lag_bytes) == Approx(1'000'000).epsilon(0.15));
    CHECK(static_cast<double>(status.catch_up_ms.value_or(0)) / 1000 ==
          Approx(rig.seconds_until("t", 2'000)).epsilon(0.15));
}

TEST_CASE("Records travel compressed, however they are stored", "[line_use]") {
    LinkRig rig(GENERATE(Way::push, Way::pull), kSlowLine);
    rig.create_topic(rig.source, "t");
    for (int i = 0; i < 200; ++i) rig.write("t", 1, 1'000, 0, true);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 200);
    CHECK(rig.line_bytes() < 20'000);
}

TEST_CASE("One record that takes minutes keeps its connection", "[line_use]") {
    LinkRig rig(GENERATE(Way::push, Way::pull), kSlowLine);
    rig.create_topic(rig.source, "t");
    rig.write("t", 1, 1'000'000);
    rig.create(rig.link_of({"t"}));
    CHECK(rig.seconds_until("t", 1) > 160);
    CHECK(rig.line.dials() == 1);
}

TEST_CASE("An idle link is nearly silent, and notices a dead line", "[line_use]") {
    const Way way = GENERATE(Way::push, Way::pull);
    CAPTURE(way);
    LinkRig rig(way, kSlowLine);
    rig.create_topic(rig.source, "t", 4);
    rig.write("t", 1, 10);
    rig.create(rig.link_of({"t*"}));
    rig.world.pass(100 * kSecondUs);
    const auto traffic = [&] { return rig.line.bytes(Line::up) + rig.line.bytes(Line::down); };
    const std::uint64_t before = traffic(), polls_before = rig.world.runner(rig.site).polls();
    rig.world.pass(300 * kSecondUs);
    CHECK((traffic() - before) / 300 < 20);
    CHECK((rig.world.runner(rig.site).polls() - polls_before) / 300 < 5);
    CHECK(rig.line.dials() == 1);

    rig.line.go_down(0);
    rig.write("t", 1, 10);
    CHECK(rig.seconds_until("t", 2) < (way == Way::push ? 50 : 60 + 15));  // a keep-alive, and its silence
}

}  // namespace sedge::sim
