// A link passes records because another route has brought them, and the receiver then loses those.
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

std::uint64_t records_at(Site& site) {
    const node::Topic* topic = site.node(0).broker().catalogue().find("t");
    if (topic == nullptr) return 0;
    std::uint64_t records = 0;
    for (const auto& [base, batch] : site.node(0).disk().log(topic->partitions.front()->id))
        records += read_batch_header(batch.view())->records;
    return records;
}

}  // namespace

TEST_CASE("a link goes back for the records that it has passed, if the receiver has lost them", "[second_route]") {
    const bool gets_old_disk = GENERATE(false, true), has_own_cursor = GENERATE(false, true);
    CAPTURE(gets_old_disk, has_own_cursor);
    LinkRig rig(Way::push);
    rig.world.ledger().ignore();
    Site& relay = rig.world.add("district", 1);
    rig.create_topic(rig.site, "t");
    rig.create_topic(rig.hub, "t");
    const auto await_records = [&](std::uint64_t count) {
        return rig.world.until([&] { return records_at(rig.hub) == count; }, 60 * kSecondUs);
    };
    const std::uint64_t first = has_own_cursor ? 1 : 0;
    LinkDefinition direct = rig.link_of({"t"});
    if (has_own_cursor) {
        rig.write("t", 1, 8);
        rig.create(direct);
        REQUIRE(await_records(1));
        direct.paused = true;
        rig.world.ask(rig.site, CreateLinkRequest{.link = direct, .replace = true});
    }
    rig.world.pass(kSecondUs);
    const MeshBackup image = rig.hub.node(0).backup();

    rig.write("t", 5, 8);
    rig.world.ask(relay, CreateLinkRequest{LinkDefinition{"in", {"edge:1"}, {}, {"t"}}});
    rig.world.ask(relay, CreateLinkRequest{LinkDefinition{"out", {"centre:1"}, {"t"}}});
    REQUIRE(await_records(first + 5));
    relay.end(0, true);
    direct.paused = false;
    rig.world.ask(rig.site, CreateLinkRequest{.link = direct, .replace = true});
    rig.await(LinkState::caught_up);

    if (gets_old_disk) {
        rig.hub.end(0, false);
        rig.hub.node(0).put_back(image);
        rig.hub.start(0);
    } else {
        rig.world.ask(rig.hub, DeleteTopicRequest{"t"});
        rig.create_topic(rig.hub, "t");
    }
    rig.write("t", 2, 8);
    CHECK(await_records(first + 7));
}

}  // namespace sedge::sim
