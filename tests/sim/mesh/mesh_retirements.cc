// Nodes are drained, removed and replaced by fresh ones, and the replicas of absent nodes are rebuilt. What must hold:
//  - a node counts as drained, is forgotten, or stops for good only when the mesh needs none of its logs;
//  - a node is forgotten only when it has no vote;
//  - nothing is given up;
//  - once the faults are over, every retirement ends, and a removed node that runs stops by itself.
#include <algorithm>

#include "node/core/log/topic_register.h"
#include "tests/sim/mesh/mesh_operator.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// The operator draws its own random numbers, so the worlds without it stay as they are.
constexpr std::uint64_t kOperatorSeed = 0x6f706572;

}  // namespace

// A third of the mixed worlds has one; half of these have a mover too.
void MeshWorld::make_operator() {
    const bool is_drawn = &scenario_ == &mixed_scenario() && (options_.seed % 5 == 2 || options_.seed % 6 == 0);
    if (!scenario_.has_retirements && !is_drawn) return;
    Random random(options_.seed ^ kOperatorSeed);
    if (random.one_in(2)) settings_.rebuild_after_ms = random.between(0, 2'000);
    settings_.replaces_nodes = true;
    known_topics_.expect_moves();
    MeshOperator::View view;
    view.retirements = [this] { return retirements_; };
    view.is_upgraded = [this] {
        return std::ranges::all_of(nodes_,
                                   [](const auto& each) { return each->feature_level >= node::kFeatureLevel2; });
    };
    view.is_running = [this](std::size_t index) { return nodes_[index]->running(); };
    // The promise about one wrong clock needs other nodes; see set_clock_years_apart().
    view.may_remove = [this] {
        const auto is_wrong = [](const auto& each) { return std::abs(each->clock_ahead_ms) > 86'400'000; };
        if (std::ranges::any_of(nodes_, is_wrong)) return false;
        may_shrink_ = true;
        return true;
    };
    view.lacks_nodes = [this] {
        return std::ranges::any_of(topics_, [this](const MeshTopic& topic) { return lacks_nodes_for(topic.name); }) ||
               retirements_.retiring.size() == nodes_.size();
    };
    clients_.push_back(std::make_unique<MeshOperator>(random.fork(), client_world_, std::move(view)));
}

bool MeshWorld::lacks_nodes_for(const std::string& topic) const {
    const auto description = placement_.description(topic);
    for (PartitionIndex index; description && index.value < description->partitions; ++index.value) {
        if (node::target_of(*description, index).size() + retirements_.retiring.size() > nodes_.size()) return true;
    }
    return false;
}

void MeshWorld::leave_for_long(std::size_t victim) {
    if (!nodes_[victim]->running()) return;
    end(victim, random_.one_in(2));
    events_.schedule(clock_.now_us() + random_.between(4'000'000, 12'000'000), [this, victim] { start(victim); });
}

// --- Checks ---

void MeshWorld::check_retirements() {
    const node::RegisterValue* chosen = ledger_.chosen(std::string(node::kRetirementsKey));
    if (chosen == nullptr || *chosen == retirements_value_) return;
    retirements_value_ = *chosen;
    const node::Retirements before = std::exchange(retirements_, node::decode_retirements(*chosen).value());
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
        const MeshNode& node = *nodes_[index];
        const auto is_drained = [&node](const node::Retirements& value) {
            const node::Retirement* found = value.find(node.name());
            return found != nullptr && found->stage == node::Retirement::Stage::drained;
        };
        if (is_drained(retirements_) && !is_drained(before)) {
            mark("nodes drained");
            check_needless(index, "counts as drained", false);
        }
        if (!retirements_.is_removed(node::NodeId{node.id()}) || before.is_removed(node::NodeId{node.id()})) continue;
        note("--- " + node.name() + " is removed");
        mark(node.running() ? "living nodes removed" : "dead nodes removed");
        check_needless(index, "is forgotten", true);
        if (!node.running() && random_.one_in(2)) replace_later(index);  // else it returns first
    }
}

void MeshWorld::check_needless(std::size_t index, const std::string& what, bool is_leaving) {
    const MeshNode& node = *nodes_[index];
    const auto voters = node::decode_voter_set(*ledger_.chosen(std::string(node::kVotersKey)));
    if (is_leaving && std::ranges::count(voters->voters, ledger_.memory_of(index)) > 0)
        violated(node.name() + " " + what + " while it has a vote");
    std::vector<std::string> names{std::string(kGroupsTopic)};
    for (const MeshTopic& topic : topics_) names.push_back(topic.name);
    for (const std::string& name : names) {
        const auto topic = placement_.description(name);
        for (PartitionIndex at; topic && at.value < topic->partitions; ++at.value) {
            const PartitionId partition{topic->id, at};
            const node::RegisterValue* value = ledger_.chosen(node::partition_key(partition));
            const auto led = value == nullptr ? std::nullopt : node::decode_partition_register(*value);
            // A creator that has not heard of the retirement may still name the node, which then has stored nothing.
            const bool is_needed = led ? std::ranges::count(led->isr, node::NodeId{node.id()}, &node::Replica::node) > 0
                                       : !node.disk().log(partition).empty();
            if (is_needed) violated(node.name() + " " + what + " while it holds " + short_name(partition));
        }
    }
}

void MeshWorld::watch_retirements(std::size_t index, const node::Effects& effects) {
    for (const node::Remark& remark : effects.remarks) {
        if (remark.event == "replicas_rebuilding") {
            require(settings_.rebuild_after_ms != UINT64_MAX || !retirements_.removed.empty(),
                    "replicas are rebuilt although nobody asked for that");
            mark("replicas rebuilt");
        }
        if (remark.event == "partition_abandoned") violated("a partition is given up although nobody accepted a loss");
        if (remark.event != node::kRemovedEvent) continue;
        check_retirements();
        if (!retirements_.is_removed(node::NodeId{node_at(index).id()})) {
            if (index < nodes_.size()) check_needless(index, "stops for good", true);
            violated(node_at(index).name() + " stops for good although it was not removed");
        }
        mark("removed nodes stopped");
        // This is within the node's turn.
        events_.schedule(clock_.now_us(), [this, index, id = node_at(index).id()] { stop_removed(index, id); });
    }
}

bool MeshWorld::has_only_members(std::string& why) const {
    for (const auto& node : nodes_) {
        if (retirements_.is_removed(node::NodeId{node->id()}))
            return why = node->name() + " is removed and stays", false;
        if (retirements_.removed.empty()) continue;
        for (const HealthProblem& problem : node->broker().health(clock_.now())) {
            if (problem.kind == "node_dead" || problem.kind == "retirement_stuck" || problem.kind == "vote_lost")
                return why = node->name() + " reports " + problem.kind + " of " + problem.subject, false;
        }
    }
    return true;
}

// --- What the operator does with a removed machine ---

// Until it is replaced, somebody keeps starting it on its old disk.
void MeshWorld::stop_removed(std::size_t index, std::uint64_t id) {
    if (index == nodes_.size()) {
        if (!double_ || double_->id() != id) return;
        double_.reset();
        return ledger_.on_wiped(index);
    }
    if (nodes_[index]->id() != id) return;
    stop_cleanly(index);
    replace_later(index);
}

// A fresh data directory joins under the name.
void MeshWorld::replace_later(std::size_t index) {
    const std::uint64_t delay_us = calm_ ? 100'000 : random_.magnitude(100'000, 8'000'000);
    events_.schedule(clock_.now_us() + delay_us, [this, index, id = nodes_[index]->id()] {
        MeshNode& node = *nodes_[index];
        if (node.id() != id) return;
        if (double_ && double_of_ == index) stop_removed(nodes_.size(), id);
        if (node.running()) end(index, false);
        node.wipe();
        node.loses_promise = false;
        ledger_.on_wiped(index);
        note(node.name() + " gets an empty disk");
        mark("fresh nodes under removed names");
        restart_later(index);
    });
}

// --- Planted bugs ---

std::optional<Buffer> MeshWorld::payload_with_retirement_bug(const node::PeerEnvelope& envelope) const {
    const bool is_planted = options_.bug == MeshBug::forget_node_early || options_.bug == MeshBug::withhold_removal;
    if (!is_planted || envelope.kind != node::PeerKind::register_news) return std::nullopt;
    node::RegisterNews news = node::decode_register_news(envelope.payload).value_or(node::RegisterNews{});
    const auto update = std::ranges::find(news, node::kRetirementsKey, [](const auto& each) { return each.first; });
    if (update == news.end()) return std::nullopt;
    node::Retirements value = node::decode_retirements(update->second.value).value();
    const std::string receiver = "n" + std::to_string(envelope.to.value % 100);
    if (options_.bug == MeshBug::withhold_removal && value.is_removed(envelope.to)) {
        news.erase(update);
    } else if (options_.bug == MeshBug::forget_node_early && value.is_being_removed(receiver)) {
        value.finish_removal(receiver, {envelope.to});
        update->second.value = node::encode_retirements(value);
    }
    Buffer payload;
    node::encode_register_news(news, payload);
    return payload;
}

}  // namespace sedge::sim
