// A source that is empty, and whose name looks like one that the link's template has made.
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

TEST_CASE("Such a source gets no target, until its first record is copied at once", "[empty_source]") {
    LinkRig rig(GENERATE(Way::pull, Way::push));
    rig.create_topic(rig.source, "oslo.commands", 2);
    LinkDefinition link = rig.link_of({GENERATE("oslo.commands", "oslo.*")});
    link.as = "oslo.{topic}";
    rig.create(link);
    rig.world.pass(GENERATE(5U, 1'000U) * kSecondUs);
    CHECK(rig.status().state == LinkState::caught_up);
    const auto listed = rig.world.ask(rig.receiver, MetadataRequest{});
    CHECK(std::get<MetadataResponse>(listed).topics.empty());

    rig.write("oslo.commands", 1, 10, 1);
    CHECK(rig.seconds_until("oslo.oslo.commands", 1) < 5);
}

}  // namespace
}  // namespace sedge::sim
