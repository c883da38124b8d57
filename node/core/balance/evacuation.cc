#include "node/core/balance/evacuation.h"

#include <algorithm>
#include <utility>

#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_defaults.h"
#include "node/core/planning/eligible_nodes.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::node {

Vacancies vacancies_of(const Retirements& retirements) {
    Vacancies vacancies;
    for (const Retirement& each : retirements.retiring) {
        vacancies[each.name] = {each.is_removal() ? Vacancy::Kind::removal : Vacancy::Kind::drain, each.rate,
                                each.accepts_loss};
    }
    return vacancies;
}

// The state of one call of plan().
class EvacuationPlanner::Run {
  public:
    Run(const EvacuationPlanner& planner, const Vacancies& vacancies, const MeshSizes& sizes);
    Evacuation finish();

  private:
    // What becomes of a partition's records.
    enum class Records : std::uint8_t { kept, unreachable, recovered, abandoned };

    void plan_partition(std::size_t partition);
    std::vector<std::string> nodes_in_sync(const TopicDescription& topic, const PartitionId& id) const;
    Records fate_of_records(const Topic& topic, const PartitionId& id);
    void note_delay(const Topic& topic, PartitionIndex index, const std::string& awaited);
    std::optional<std::size_t> successor(const TopicDescription& topic, std::size_t partition, std::size_t node) const;
    void replace_nodes(const Topic& topic, std::size_t partition);
    std::string no_place_text(const Topic& topic, std::size_t partition) const;
    bool is_running(std::string_view node) const;
    const Vacancy* vacancy_of(std::string_view node) const;

    const EvacuationPlanner& planner_;
    const Vacancies& vacancies_;
    Layout layout_;
    std::size_t remaining_nodes_ = 0;  // that store records and are not retiring, dead or alive
    Evacuation out_;
};

EvacuationPlanner::Run::Run(const EvacuationPlanner& planner, const Vacancies& vacancies, const MeshSizes& sizes)
    : planner_(planner), vacancies_(vacancies) {
    // A request plans before its retirement is in the register.
    NodeNames names;
    for (const auto& [name, vacancy] : vacancies) names.insert(name);
    layout_ = layout_of(planner.cluster_.membership(), planner.catalogue_, sizes, names);
    for (const Layout::Node& node : layout_.nodes()) {
        const Member* member = planner.cluster_.member(node.name);
        const Vacancy* vacancy = vacancy_of(node.name);
        const bool remains = vacancy == nullptr || vacancy->kind == Vacancy::Kind::rebuild;
        if (remains && member != nullptr && stores_records(*member)) ++remaining_nodes_;
    }
}

// The largest partitions choose first, while there is the most capacity.
Evacuation EvacuationPlanner::Run::finish() {
    std::vector<std::size_t> order(layout_.partitions().size());
    for (std::size_t partition = 0; partition < order.size(); ++partition) order[partition] = partition;
    std::ranges::stable_sort(order, std::greater(), [this](std::size_t partition) {
        return std::max(layout_.partitions()[partition].bytes, Layout::kNegligibleBytes);
    });
    for (const std::size_t partition : order) plan_partition(partition);
    std::ranges::sort(out_.moves, {}, [](const PlannedMove& each) { return std::tie(each.topic, each.partition); });
    return std::move(out_);
}

void EvacuationPlanner::Run::plan_partition(std::size_t partition) {
    const PartitionId id = layout_.partitions()[partition].id;
    const Topic& topic = *planner_.catalogue_.find(id.topic);
    const auto vacated = std::ranges::find_if(
        vacancies_, [&](const auto& each) { return keeps(topic.description, id.partition, each.first); });
    if (vacated == vacancies_.end()) return;
    const Records records = fate_of_records(topic, id);
    if (records == Records::unreachable) return;
    if (records == Records::recovered) out_.recoveries.push_back(id);

    replace_nodes(topic, partition);
    PlannedMove move = move_in(layout_, partition, topic.description, vacated->second.rate);
    move.resizes_topic = move.to.size() < layout_.original(partition).size();
    if (records == Records::abandoned) {
        if (std::ranges::any_of(move.to, [this](const std::string& node) { return vacancy_of(node); })) return;
        move.abandons = true;
        move.bytes = 0;
    }
    if (move.abandons || layout_.partitions()[partition].replicas != layout_.original(partition)) {
        out_.moves.push_back(std::move(move));
    } else if (layout_.partitions()[partition].is_moving) {
        out_.running.push_back(std::move(move));
    }
}

// The nodes whose logs have all committed records.
std::vector<std::string> EvacuationPlanner::Run::nodes_in_sync(const TopicDescription& topic,
                                                               const PartitionId& id) const {
    const PartitionPlacement* move = move_of(topic, id.partition);
    const bool has_isr = has_register(topic, id.partition) && (move == nullptr || move->abandoned_at == 0);
    const auto chosen = has_isr ? planner_.directory_.chosen_register(id) : std::nullopt;
    if (!chosen) return source_of(topic, id.partition);
    std::vector<std::string> nodes = replicas_of(topic, id.partition);
    std::erase_if(nodes, [&](const std::string& name) {
        // A node that stopped cleanly is no member after a day, or for nodes that have started since.
        const Member* member = planner_.cluster_.member(name);
        return std::ranges::none_of(chosen->isr,
                                    [&](const Replica& each) { return planner_.cluster_.member(each.node) == member; });
    });
    return nodes;
}

EvacuationPlanner::Run::Records EvacuationPlanner::Run::fate_of_records(const Topic& topic, const PartitionId& id) {
    const std::vector<std::string> in_sync = nodes_in_sync(topic.description, id);
    const auto runs = [this](const std::string& node) { return is_running(node); };
    if (std::ranges::any_of(in_sync, runs)) return Records::kept;
    const auto is_retiring = [this](const std::string& node) {
        return vacancy_of(node) != nullptr && vacancy_of(node)->kind != Vacancy::Kind::rebuild;
    };
    // A node that stays may return with the records.
    if (in_sync.empty() || !std::ranges::all_of(in_sync, is_retiring)) {
        const auto staying = std::ranges::find_if_not(in_sync, is_retiring);
        note_delay(topic, id.partition, staying == in_sync.end() ? "" : *staying);
        return Records::unreachable;
    }

    const std::string name = partition_name(topic, id.partition);
    bool is_given_up = true;
    for (const std::string& node : in_sync) {
        if (vacancy_of(node)->accepts_loss) continue;
        is_given_up = false;
        out_.obstacles.emplace(node, "it is not running and has the last complete copy of " + name +
                                         ": start it, or give those records up with `sedge node remove " + node +
                                         " --accept-loss`");
    }
    if (!is_given_up) return Records::unreachable;
    const std::vector<std::string> holders = replicas_of(topic.description, id.partition);
    const bool was_led = planner_.directory_.chosen_register(id).has_value();
    if (was_led && std::ranges::any_of(holders, runs)) return Records::recovered;
    const auto absent = std::ranges::find_if_not(holders, is_retiring);
    if (!was_led || absent == holders.end()) return Records::abandoned;
    out_.obstacles.emplace(in_sync.front(), name + " can go on from the older copy on node '" + *absent +
                                                "', which is not running: start that node, or remove it too");
    return Records::unreachable;
}

// `awaited`: a dead node that is in sync; empty if the disks of all in-sync logs were replaced.
void EvacuationPlanner::Run::note_delay(const Topic& topic, PartitionIndex index, const std::string& awaited) {
    const std::string advice = awaited.empty()
                                   ? "run `sedge topic recover " + topic.description.name + " --accept-loss`"
                                   : "start node '" + awaited + "', or remove it with --accept-loss";
    for (const std::string& node : replicas_of(topic.description, index)) {
        if (vacancy_of(node) != nullptr)
            out_.delays.emplace(node,
                                "no in-sync replica of " + partition_name(topic, index) + " is running: " + advice);
    }
}

// A node that still has the partition from before its move needs no copy.
std::optional<std::size_t> EvacuationPlanner::Run::successor(const TopicDescription& topic, std::size_t partition,
                                                             std::size_t node) const {
    const Layout::Part& part = layout_.partitions()[partition];
    for (const std::string& name : source_of(topic, part.id.partition)) {
        const auto holder = layout_.find_node(name);
        if (holder && layout_.nodes()[*holder].is_eligible() && std::ranges::count(part.replicas, *holder) == 0 &&
            !layout_.shares_rack(*holder, part.replicas, node))
            return holder;
    }
    return layout_.best_node(part.replicas, part.bytes, node);
}

void EvacuationPlanner::Run::replace_nodes(const Topic& topic, std::size_t partition) {
    for (const std::size_t node : layout_.original(partition)) {
        const std::string& name = layout_.nodes()[node].name;
        const Vacancy* vacancy = vacancy_of(name);
        if (vacancy == nullptr) continue;
        Layout::Replicas replicas = layout_.partitions()[partition].replicas;
        const bool may_shrink = has_automatic_replicas(topic.description) && vacancy->kind != Vacancy::Kind::rebuild &&
                                replicas.size() > std::max<std::size_t>(remaining_nodes_, 1) &&
                                replicas.size() > topic.description.config.required_replicas();
        if (const auto next = successor(topic.description, partition, node)) {
            std::ranges::replace(replicas, node, *next);
        } else if (may_shrink) {
            std::erase(replicas, node);
        } else if (!out_.obstacles.contains(name)) {
            out_.obstacles.emplace(name, no_place_text(topic, partition));
        }
        layout_.assign(partition, std::move(replicas));
    }
}

std::string EvacuationPlanner::Run::no_place_text(const Topic& topic, std::size_t partition) const {
    const Layout::Part& part = layout_.partitions()[partition];
    const std::string& name = topic.description.name;
    if (remaining_nodes_ == 0) return "no node that stores records would remain: add a node first";
    if (remaining_nodes_ < part.replicas.size()) {
        const std::string remaining = std::to_string(remaining_nodes_);
        std::string settings = has_automatic_replicas(topic.description) ? "" : " replicas=" + remaining;
        if (remaining_nodes_ < topic.description.config.required_replicas() || settings.empty())
            settings += " min_insync=" + remaining;
        return formatted(
            "topic '{}' has {}, and only {} would remain to hold them: add a node, or run `sedge topic "
            "alter {}{}`",
            name, counted(part.replicas.size(), "replica"), counted(remaining_nodes_, "node"), name, settings);
    }
    return formatted(
        "no other node can take {} ({} bytes), because those without a replica of it are not running or lack the "
        "space: start or add a node, or free disk space",
        partition_name(topic, part.id.partition), part.bytes);
}

bool EvacuationPlanner::Run::is_running(std::string_view node) const {
    const Member* member = planner_.cluster_.member(node);
    return member != nullptr && member->is_living();
}

const Vacancy* EvacuationPlanner::Run::vacancy_of(std::string_view node) const {
    const auto found = vacancies_.find(node);
    return found == vacancies_.end() ? nullptr : &found->second;
}

Evacuation EvacuationPlanner::plan(const Vacancies& vacancies, const MeshSizes& sizes) const {
    return vacancies.empty() ? Evacuation{} : Run(*this, vacancies, sizes).finish();
}

}  // namespace sedge::node
