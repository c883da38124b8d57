#include "node/gateway/mqtt/layout/move_plan.h"

#include <algorithm>

#include "schema/mqtt/mqtt_rule.h"

namespace sedge::gateway::mqtt {
namespace {

Routes::Rules shared_rules(Routes::Rules rules, const Routes::Rules& others) {
    std::erase_if(rules, [&](const MqttRule& each) { return std::ranges::count(others, each) == 0; });
    return rules;
}

// A writer that turns out to be there after all lists itself again before it writes.
void remove_absent_writers(const MeshView& mesh, std::string_view self, Layout& layout) {
    if (!mesh.knows_members()) return;
    std::erase_if(layout.writers, [&](const auto& each) {
        return each.first != self && each.first != kPlainWriters && !mesh.is_member(each.first);
    });
    const auto is_listed = [&](const std::string& node) { return layout.writers.contains(node); };
    if (self != kPlainWriters && std::ranges::all_of(mesh.possible_writers(), is_listed))
        layout.writers.erase(std::string(kPlainWriters));
}

// Once the mesh has a layout, a node without seams has written only if it was one of the plain writers.
void add_listing(const Routes& routes, const Placement& placement, MovePlan& plan) {
    const Layout& before = placement.layout();
    const std::string self(placement.writer());
    const Routes::Rules rules = plan.layout.rules_of(self);
    const bool has_record =
        (self != kPlainWriters && routes.last_seam_of(self) != nullptr) || before.writers.contains(kPlainWriters);
    if (has_record || before.writers.empty())
        return plan.changes.push_back({self, placement.rules_of(self), rules, !has_record});
    plan.changes.push_back({self, rules, rules});
    const auto has_same = [&](const auto& each) { return before.rules_of(each.first) == rules; };
    if (std::ranges::none_of(before.writers, has_same))
        add_affected_topics(before.rules_of(before.writers.begin()->first), rules, plan.topics);
}

}  // namespace

// If the rules that stay have another order, any of them may take messages from another.
void add_affected_topics(const Routes::Rules& former, const Routes::Rules& rules, TopicNames& topics) {
    Routes::Rules unchanged = shared_rules(former, rules);
    if (unchanged != shared_rules(rules, former)) unchanged.clear();
    for (const Routes::Rules* list : {&former, &rules}) {
        for (const MqttRule& rule : *list) {
            if (std::ranges::count(unchanged, rule) > 0) continue;
            topics.insert(rule.topic);
            for (const std::string_view topic : topics_for_filter(former, rule.filter)) topics.emplace(topic);
            for (const std::string_view topic : topics_for_filter(rules, rule.filter)) topics.emplace(topic);
        }
    }
}

MovePlan plan_move(const MqttOptions& options, MeshView& mesh, const Placement& placement,
                   const Routes::Names& former_nodes) {
    const Layout& before = placement.layout();
    const std::string self(placement.writer());
    MovePlan plan{before};
    plan.layout.rules = mesh.rules_of_mesh();
    plan.layout.writers[self] = options.rules;
    remove_absent_writers(mesh, self, plan.layout);
    const Routes::Rules own = plan.layout.rules_of(self);

    for (const auto& [writer, of_file] : before.writers) {
        const bool stays = plan.layout.writers.contains(writer);
        MovePlan::Change change{writer, before.rules_of(writer), stays ? plan.layout.rules_of(writer) : own};
        if (change.former != change.rules) plan.changes.push_back(std::move(change));
    }
    if (!before.writers.contains(self)) add_listing(mesh.routes(), placement, plan);
    for (const MovePlan::Change& each : plan.changes) add_affected_topics(each.former, each.rules, plan.topics);

    bool has_grown = false;
    for (const MappedTopic* topic : mesh.topics_of(own)) {
        if (!topic->is_known() || !topic->exists() || placement.width_of(*topic) >= topic->partitions()) continue;
        plan.topics.insert(topic->name());
        has_grown = true;
    }
    if (plan.changes.empty() && has_grown) plan.changes.push_back({self, own, own});

    for (const std::string& node : former_nodes) add_affected_topics(placement.rules_of(node), own, plan.topics);
    if (plan.changes.empty() && !plan.topics.empty()) plan.changes.push_back({std::string(kArrivalWriter), own, own});
    return plan;
}

}  // namespace sedge::gateway::mqtt
