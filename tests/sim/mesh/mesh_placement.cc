#include "tests/sim/mesh/mesh_placement.h"

#include <algorithm>
#include <utility>

#include "node/core/log/topic/topic_register.h"
#include "tests/sim/mesh/mesh_history.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// A node with a new disk has an id that is higher by 100; see MeshNode::wipe().
std::string name_of_replica(const node::Replica& replica) { return "n" + std::to_string(replica.node.value % 100); }

std::optional<node::PartitionRegister> chosen_partition(const RegisterLedger& ledger, const PartitionId& partition) {
    const node::RegisterValue* value = ledger.chosen(node::partition_key(partition));
    return value == nullptr ? std::nullopt : node::decode_partition_register(*value);
}

std::size_t old_copies_in(const node::PartitionRegister& value, const node::PartitionPlacement& move) {
    return static_cast<std::size_t>(std::ranges::count_if(value.isr, [&](const auto& each) {
        return std::ranges::find(move.holders, name_of_replica(each)) <
               move.holders.begin() + static_cast<std::ptrdiff_t>(move.before);
    }));
}

}  // namespace

std::optional<node::TopicDescription> MeshPlacement::description(const std::string& topic) const {
    const node::RegisterValue* value = ledger_.chosen(node::topic_key(topic));
    auto agreed = value == nullptr ? std::nullopt : node::decode_topic_register(*value);
    return !agreed || agreed->deleted ? std::nullopt : std::optional(std::move(agreed->topic));
}

bool MeshPlacement::may_be_moving(const PartitionId& partition) const {
    if (topics_.is_deleted(partition.topic) || switched_at_.empty()) return false;
    const auto values = ledger_.possible(node::topic_key(topics_.name_of(partition.topic)));
    return std::ranges::any_of(values, [&](const node::RegisterValue& value) {
        const auto agreed = node::decode_topic_register(value);
        return agreed && node::is_moving(agreed->topic, partition.partition);
    });
}

bool MeshPlacement::may_drop(const PartitionId& partition, const std::string& node) const {
    if (topics_.is_deleted(partition.topic)) return false;
    const auto values = ledger_.possible(node::topic_key(topics_.name_of(partition.topic)));
    return std::ranges::any_of(values, [&](const node::RegisterValue& value) {
        const auto agreed = node::decode_topic_register(value);
        return agreed && partition.partition.value < agreed->topic.partitions &&
               std::ranges::count(node::target_of(agreed->topic, partition.partition), node) == 0;
    });
}

void MeshPlacement::on_description(const node::TopicDescription& topic) {
    for (const auto& [index, exception] : topic.placement.exceptions)
        switched_at_.try_emplace({topic.id, PartitionIndex{index}}, 0);
}

std::optional<node::PartitionPlacement> MeshPlacement::move_of_version(const PartitionId& partition,
                                                                       std::uint32_t version) const {
    const auto values = ledger_.history(node::topic_key(topics_.name_of(partition.topic)));
    for (auto value = values.rbegin(); value != values.rend(); ++value) {
        const auto agreed = node::decode_topic_register(*value);
        if (!agreed || agreed->topic.id != partition.topic) continue;
        const node::PartitionPlacement* move = node::move_of(agreed->topic, partition.partition);
        if (move != nullptr && move->version == version) return *move;
    }
    return std::nullopt;
}

std::uint64_t MeshPlacement::check_switches(const LogCheck& check_log) {
    if (std::exchange(choices_seen_, ledger_.choices()) == ledger_.choices()) return 0;
    std::uint64_t switches = 0;
    for (auto& [partition, version] : switched_at_) {
        const auto next = chosen_partition(ledger_, partition);
        if (!next || next->placement <= version || topics_.is_deleted(partition.topic)) continue;
        version = next->placement;
        const auto move = move_of_version(partition, version);
        if (!move) violated(short_name(partition) + " switches for a move that nobody agreed to");
        if (move->abandoned_at == version) continue;
        check_switch(partition, *next, *move);
        for (const node::Replica& each : next->isr) check_log(partition, each);
        ++switches;
    }
    return switches;
}

void MeshPlacement::check_switch(const PartitionId& partition, const node::PartitionRegister& next,
                                 const node::PartitionPlacement& move) const {
    const auto is_in_target = [&](const auto& each) {
        return std::ranges::count(move.target, name_of_replica(each)) > 0;
    };
    if (!std::ranges::all_of(next.isr, is_in_target))
        violated("a switch of " + short_name(partition) + " keeps an old replica");
    // A proposal builds on the newest chosen value, or on a later proposal. Only a leader switches, in its own epoch.
    std::optional<node::PartitionRegister> chosen;
    std::size_t fewest_old_copies = 0;
    for (const auto& [value, is_chosen] : ledger_.proposals(node::partition_key(partition))) {
        auto each = node::decode_partition_register(value);
        if (!each) continue;
        const bool is_same_epoch = chosen && chosen->epoch == each->epoch;
        if (is_same_epoch && chosen->placement < each->placement && each->placement == move.version) {
            const std::size_t copies = each->isr.size() - (drops_copy_ ? 1 : 0);
            if (copies < std::min(fewest_old_copies, move.target.size()))
                violated("a move leaves " + short_name(partition) + " with " + std::to_string(copies) +
                         " copies in sync, of " + std::to_string(fewest_old_copies));
        } else if (is_same_epoch) {
            fewest_old_copies = std::min(fewest_old_copies, old_copies_in(*each, move));
        }
        if (!is_chosen) continue;
        fewest_old_copies = old_copies_in(*each, move);
        chosen = std::move(each);
    }
}

void MeshPlacement::check_drop(const std::string& node, const PartitionId& partition, std::uint64_t log) const {
    if (topics_.is_deleted(partition.topic)) return;
    const auto topic = description(topics_.name_of(partition.topic));
    const node::PartitionPlacement* move = topic ? node::move_of(*topic, partition.partition) : nullptr;
    if (move != nullptr && move->abandoned_at != 0) return;
    const auto chosen = chosen_partition(ledger_, partition);
    const auto is_it = [&](const node::Replica& each) {
        return each.log.value == log && name_of_replica(each) == node;
    };
    if (!chosen || std::ranges::any_of(chosen->isr, is_it))
        violated(node + " deletes its log of " + short_name(partition) + ", which still counts as in sync");
}

}  // namespace sedge::sim
