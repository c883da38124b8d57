#include "node/core/links/link_placement.h"

#include <tuple>

#include "node/core/planning/eligible_nodes.h"

namespace sedge::node {

const Member& choose_link_runner(const Membership& membership) {
    const auto rank = [&membership](const Member& member) {
        const std::string_view uplink = label_of(member, kUplinkLabel);
        return std::tuple(!member.is_living(), uplink.empty() || uplink == "false",
                          membership.retirements().find(member.facts.name) != nullptr, !stores_records(member),
                          std::string_view(member.facts.name), member.id);
    };
    const Member* best = &membership.self();
    for (const Member& each : membership.members()) {
        if (rank(each) < rank(*best)) best = membership.find(each.id);
    }
    return *best;
}

}  // namespace sedge::node
