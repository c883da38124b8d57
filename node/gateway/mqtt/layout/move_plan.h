// Works out what one move of the layout changes, and which topics it must seal for that. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/gateway/mqtt/layout/placement.h"

namespace sedge::gateway::mqtt {

using TopicNames = std::set<std::string, std::less<>>;

// Adds the topics that some MQTT topic may leave or enter when the rules change.
void add_affected_topics(const Routes::Rules& former, const Routes::Rules& rules, TopicNames& topics);

struct MovePlan {
    struct Change {
        std::string writer;
        Routes::Rules former, rules;
        bool is_first = false;  // nothing says that the writer has ever written
    };

    Layout layout{};                // afterwards, but with the former widths
    std::vector<Change> changes{};  // each gets a seam
    TopicNames topics{};
};

// The move to the rules that this node wants, and to all partitions of their topics. Its seam also follows all that
// `former_nodes` have written. Without changes there is nothing to do.
MovePlan plan_move(const MqttOptions& options, MeshView& mesh, const Placement& placement,
                   const Routes::Names& former_nodes);

}  // namespace sedge::gateway::mqtt
