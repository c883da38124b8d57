#include "node/core/cluster/broken_paths.h"

#include "node/core/membership/gossip_message.h"

namespace sedge::node {

BrokenPaths::BrokenPaths(const std::vector<Member>& members) {
    for (const Member& one : members) {
        const std::string_view label = label_of(one, kUnreachableLabel);
        if (label.empty() || !one.is_living()) continue;
        const std::string names = "," + std::string(label) + ",";
        for (const Member& other : members) {
            if (other.id != one.id && other.is_living() &&
                names.find("," + other.facts.name + ",") != std::string::npos)
                paths_.insert(std::minmax(one.id, other.id));
        }
    }
}

std::string BrokenPaths::label_for(const std::set<NodeId>& unreachable, const std::vector<Member>& members) {
    std::string label;
    for (const Member& each : members) {
        const std::string& name = each.facts.name;
        if (each.is_living() && unreachable.contains(each.id) &&
            label.size() + name.size() < gossip_limits::kMaxTextBytes)
            label += (label.empty() ? "" : ",") + name;
    }
    return label;
}

}  // namespace sedge::node
