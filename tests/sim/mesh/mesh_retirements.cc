// Nodes are drained, removed and replaced by fresh ones, and the replicas of absent nodes are rebuilt. What must hold:
//  - a node counts as drained, is forgotten, or stops for good only when the mesh needs none of its logs;
//  - a node is forgotten only when it has no vote;
//  - nothing is given up;
//  - once the faults are over, every retirement ends, and a removed node that runs stops by itself.
#include <algorithm>

#include "node/core/log/topic/topic_register.h"
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_operator.h"
#include "tests/sim/mesh/mesh_scaling.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// The operator draws its own random numbers, so the worlds without it stay as they are.
constexpr std::uint64_t kOperatorSeed = 0x6f706572;

}  // namespace

// A third of the mixed worlds has one; half of these have a mover too.
void MeshScaling::make_operator() {
    const bool is_drawn =
        &world_.scenario == &mixed_scenario() && (world_.options.seed % 5 == 2 || world_.options.seed % 6 == 0);
    if (!world_.scenario.has_retirements && !is_drawn) return;
    Random random(world_.options.seed ^ kOperatorSeed);
    if (random.one_in(2)) world_.settings.rebuild_after_ms = random.between(0, 2'000);
    world_.settings.replaces_nodes = true;
    world_.known_topics.expect_moves();
    MeshOperator::View view;
    view.retirements = [this] { return world_.retirements; };
    view.is_running = [this](std::size_t index) { return world_.nodes[index]->running(); };
    // The promise about one wrong clock needs other nodes; see set_clock_years_apart().
    view.may_remove = [this] {
        const auto is_wrong = [](const auto& each) { return std::abs(each->clock_ahead_ms) > 86'400'000; };
        if (std::ranges::any_of(world_.nodes, is_wrong)) return false;
        world_.may_shrink = true;
        return true;
    };
    view.lacks_nodes = [this] {
        return std::ranges::any_of(world_.topics,
                                   [this](const MeshTopic& topic) { return lacks_nodes_for(topic.name); }) ||
               world_.retirements.retiring.size() == world_.nodes.size();
    };
    world_.clients.push_back(std::make_unique<MeshOperator>(random.fork(), world_.client_world, std::move(view)));
}

bool MeshScaling::lacks_nodes_for(const std::string& topic) const {
    const auto description = world_.placement.description(topic);
    for (PartitionIndex index; description && index.value < description->partitions; ++index.value) {
        if (node::target_of(*description, index).size() + world_.retirements.retiring.size() > world_.nodes.size())
            return true;
    }
    return false;
}

void MeshScaling::leave_for_long(std::size_t victim) {
    if (!world_.nodes[victim]->running()) return;
    faults_.end(victim, world_.random.one_in(2));
    world_.events.schedule(world_.clock.now_us() + world_.random.between(4'000'000, 12'000'000),
                           [this, victim] { faults_.start(victim); });
}

// --- Checks ---

void MeshScaling::check_retirements() {
    const node::RegisterValue* chosen = world_.ledger.chosen(std::string(node::kRetirementsKey));
    if (chosen == nullptr || *chosen == retirements_value_) return;
    retirements_value_ = *chosen;
    const node::Retirements before = std::exchange(world_.retirements, node::decode_retirements(*chosen).value());
    for (std::size_t index = 0; index < world_.nodes.size(); ++index) {
        const MeshNode& node = *world_.nodes[index];
        const auto is_drained = [&node](const node::Retirements& value) {
            const node::Retirement* found = value.find(node.name());
            return found != nullptr && found->stage == node::Retirement::Stage::drained;
        };
        if (is_drained(world_.retirements) && !is_drained(before)) {
            world_.mark("nodes drained");
            check_needless(index, "counts as drained", false);
        }
        if (!world_.retirements.is_removed(node::NodeId{node.id()}) || before.is_removed(node::NodeId{node.id()}))
            continue;
        world_.note("--- " + node.name() + " is removed");
        world_.mark(node.running() ? "living nodes removed" : "dead nodes removed");
        check_needless(index, "is forgotten", true);
        if (!node.running() && world_.random.one_in(2)) replace_later(index);  // else it returns first
    }
}

void MeshScaling::check_needless(std::size_t index, const std::string& what, bool is_leaving) {
    const MeshNode& node = *world_.nodes[index];
    const auto voters = node::decode_voter_set(*world_.ledger.chosen(std::string(node::kVotersKey)));
    if (is_leaving && std::ranges::count(voters->voters, world_.ledger.memory_of(index)) > 0)
        violated(node.name() + " " + what + " while it has a vote");
    std::vector<std::string> names{std::string(kGroupsTopic)};
    for (const MeshTopic& topic : world_.topics) names.push_back(topic.name);
    for (const std::string& name : names) {
        const auto topic = world_.placement.description(name);
        for (PartitionIndex at; topic && at.value < topic->partitions; ++at.value) {
            const PartitionId partition{topic->id, at};
            const node::RegisterValue* value = world_.ledger.chosen(node::partition_key(partition));
            const auto led = value == nullptr ? std::nullopt : node::decode_partition_register(*value);
            // A creator that has not heard of the retirement may still name the node, which then has stored nothing.
            const bool is_needed = led ? std::ranges::count(led->isr, node::NodeId{node.id()}, &node::Replica::node) > 0
                                       : !node.disk().log(partition).empty();
            if (is_needed) violated(node.name() + " " + what + " while it holds " + short_name(partition));
        }
    }
}

void MeshScaling::watch_retirements(std::size_t index, const node::Effects& effects) {
    for (const node::Remark& remark : effects.remarks) {
        if (remark.event == "replicas_rebuilding") {
            require(world_.settings.rebuild_after_ms != UINT64_MAX || !world_.retirements.removed.empty(),
                    "replicas are rebuilt although nobody asked for that");
            world_.mark("replicas rebuilt");
        }
        if (remark.event == "partition_abandoned") violated("a partition is given up although nobody accepted a loss");
        if (remark.event != node::kRemovedEvent) continue;
        check_retirements();
        if (!world_.retirements.is_removed(node::NodeId{world_.node_at(index).id()})) {
            if (index < world_.nodes.size()) check_needless(index, "stops for good", true);
            violated(world_.node_at(index).name() + " stops for good although it was not removed");
        }
        world_.mark("removed nodes stopped");
        // This is within the node's turn.
        world_.events.schedule(world_.clock.now_us(),
                               [this, index, id = world_.node_at(index).id()] { stop_removed(index, id); });
    }
}

bool MeshScaling::has_only_members(std::string& why) const {
    for (const auto& node : world_.nodes) {
        if (world_.retirements.is_removed(node::NodeId{node->id()}))
            return why = node->name() + " is removed and stays", false;
        if (world_.retirements.removed.empty()) continue;
        for (const HealthProblem& problem : node->broker().health(world_.clock.now())) {
            if (problem.kind == "node_dead" || problem.kind == "retirement_stuck" || problem.kind == "vote_lost")
                return why = node->name() + " reports " + problem.kind + " of " + problem.subject, false;
        }
    }
    return true;
}

// --- What the operator does with a removed machine ---

// Until it is replaced, somebody keeps starting it on its old disk.
void MeshScaling::stop_removed(std::size_t index, std::uint64_t id) {
    if (index == world_.nodes.size()) {
        if (!world_.twin || world_.twin->id() != id) return;
        world_.twin.reset();
        return world_.ledger.on_wiped(index);
    }
    if (world_.nodes[index]->id() != id) return;
    faults_.stop_cleanly(index);
    replace_later(index);
}

// A fresh data directory joins under the name.
void MeshScaling::replace_later(std::size_t index) {
    const std::uint64_t delay_us = world_.calm ? 100'000 : world_.random.magnitude(100'000, 8'000'000);
    world_.events.schedule(world_.clock.now_us() + delay_us, [this, index, id = world_.nodes[index]->id()] {
        MeshNode& node = *world_.nodes[index];
        if (node.id() != id) return;
        if (world_.twin && world_.twin_of == index) stop_removed(world_.nodes.size(), id);
        if (node.running()) faults_.end(index, false);
        node.wipe();
        node.loses_promise = false;
        world_.ledger.on_wiped(index);
        world_.note(node.name() + " gets an empty disk");
        world_.mark("fresh nodes under removed names");
        faults_.restart_later(index);
    });
}

// --- Planted bugs ---

std::optional<Buffer> MeshScaling::payload_with_retirement_bug(const node::PeerEnvelope& envelope) const {
    const bool is_planted =
        world_.options.bug == MeshBug::forget_node_early || world_.options.bug == MeshBug::withhold_removal;
    if (!is_planted || envelope.kind != node::PeerKind::register_news) return std::nullopt;
    node::RegisterNews news = node::decode_register_news(envelope.payload).value_or(node::RegisterNews{});
    const auto update = std::ranges::find(news, node::kRetirementsKey, [](const auto& each) { return each.first; });
    if (update == news.end()) return std::nullopt;
    node::Retirements value = node::decode_retirements(update->second.value).value();
    const std::string receiver = "n" + std::to_string(envelope.to.value % 100);
    if (world_.options.bug == MeshBug::withhold_removal && value.is_removed(envelope.to)) {
        news.erase(update);
    } else if (world_.options.bug == MeshBug::forget_node_early && value.is_being_removed(receiver)) {
        value.finish_removal(receiver, {envelope.to});
        update->second.value = node::encode_retirements(value);
    }
    Buffer payload;
    node::encode_register_news(news, payload);
    return payload;
}

}  // namespace sedge::sim
