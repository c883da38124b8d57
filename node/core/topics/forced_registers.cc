#include "node/core/topics/forced_registers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/core/log/epoch_jump.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/startup/node_life.h"

namespace sedge::node {
namespace {

// The ISR of a partition whose register no survivor holds. No log has this id.
constexpr Replica kUnknownReplica{NodeId{UINT64_MAX}, LogId{}};

// Far enough above the last known epoch that the nodes left out reach it neither by elections nor by a restart.
Epoch forced_epoch(Epoch known, std::uint64_t generation) {
    constexpr std::uint32_t kEpochsPerGeneration = 1'000'000;  // the ranges that release 0.2 used
    const std::uint32_t margin = std::max(2 * epoch_window(known), kEpochsPerGeneration);
    return Epoch{std::max(known.value + margin, static_cast<std::uint32_t>(generation * kEpochsPerGeneration))};
}

std::optional<Replica> own_log_of(const Survivors& survivors, const Catalogue& catalogue, const PartitionId& id) {
    const Topic* topic = catalogue.find(id.topic);
    if (topic == nullptr || id.partition.value >= topic->partitions.size()) return std::nullopt;
    const Partition& partition = *topic->partitions[id.partition.value];
    return partition.is_replicated() ? std::optional(Replica{survivors.self, partition.log->id}) : std::nullopt;
}

// Leaves only survivors in the ISR. False if the surviving logs must be compared first.
bool shrink_to_survivors(PartitionRegister& value, const std::vector<std::string>& holders, const Survivors& survivors,
                         const std::optional<Replica>& own) {
    std::vector<Replica> isr = value.isr;
    std::erase_if(isr, [&](const Replica& each) {
        return each.node == survivors.self ? each != own : !survivors.names.contains(each.node);
    });
    const auto surviving_holders = std::ranges::count_if(
        survivors.names, [&](const auto& each) { return std::ranges::count(holders, each.second) > 0; });
    if (isr.empty() && own && surviving_holders == 1) isr = {*own};
    if (isr.empty()) return surviving_holders == 0;
    value.isr = std::move(isr);
    if (std::ranges::count(value.isr, value.leader, &Replica::node) == 0) {
        value.leader = value.isr.front().node;
        value.leader_nonce = 0;
    }
    value.is_unclean = value.isr.size() < holders.size();
    return true;
}

// The register must not report a switch that the topic does not know, or whose logs have not survived. The move then
// copies and switches again.
void take_back_switch(PartitionRegister& value, const TopicDescription& topic, PartitionIndex index,
                      const Survivors& survivors) {
    const std::uint32_t version = placement_version(topic, index);
    const auto survives = [&](const Replica& each) { return survivors.names.contains(each.node); };
    if (value.placement <= version && std::ranges::any_of(value.isr, survives)) return;
    const PartitionPlacement* move = move_of(topic, index);
    value.placement = std::min(value.placement, move == nullptr ? version : std::max(version - 1, move->abandoned_at));
}

// True if it has lowered an automatic min_insync.
bool lower_min_insync(TopicDescription& topic, const Survivors& survivors) {
    if (topic.config.min_insync == topic.config.required_replicas()) return false;
    for (PartitionIndex index; index.value < topic.partitions; ++index.value) {
        const auto holds = [&](const auto& each) { return keeps(topic, index, each.second); };
        if (std::cmp_greater_equal(std::ranges::count_if(survivors.names, holds), kAutomaticReplicas)) continue;
        topic.config.min_insync = 1;
        return true;
    }
    return false;
}

}  // namespace

ForcedRegisters forced_registers(std::map<RegisterKey, RegisterValue> newest, const Survivors& survivors,
                                 const Catalogue& catalogue, std::uint64_t generation) {
    // The survivors may have heard of a floor and not of the value above it. Keeping a topic is the smaller mistake.
    for (const auto& [name, topic] : catalogue.topics()) {
        if (!topic->is_ending) newest.try_emplace(topic_key(name), encode_topic_register({false, topic->description}));
    }
    ForcedRegisters forced;
    const auto add_partition_register = [&](const TopicDescription& topic, const PartitionId& id) {
        const auto found = newest.find(partition_key(id));
        const auto known = found == newest.end() ? std::nullopt : decode_partition_register(found->second);
        PartitionRegister value =
            known.value_or(PartitionRegister{{}, kUnknownReplica.node, 0, true, {kUnknownReplica}});
        value.epoch = forced_epoch(value.epoch, generation);
        value.resigned = true;
        take_back_switch(value, topic, id.partition, survivors);
        const auto own = own_log_of(survivors, catalogue, id);
        if (!shrink_to_survivors(value, replicas_of(topic, id.partition), survivors, own)) {
            forced.to_recover.push_back(id);
        }
        encode_partition_register(value, forced.values[partition_key(id)]);
    };
    for (const auto& [key, value] : newest) {
        // A node that was left out may have restarted since, and would take an old value for another process's.
        const auto node = node_of_life(key);
        if (partition_of_register(key) || (node && !survivors.names.contains(*node))) continue;
        forced.values.emplace(key, value);
        auto agreed = is_topic_key(key) ? decode_topic_register(value) : std::nullopt;
        if (!agreed || agreed->deleted) continue;
        if (lower_min_insync(agreed->topic, survivors)) forced.values[key] = encode_topic_register(*agreed);
        for (PartitionIndex index; index.value < agreed->topic.partitions; ++index.value) {
            if (has_register(agreed->topic, index)) add_partition_register(agreed->topic, {agreed->topic.id, index});
        }
    }
    return forced;
}

}  // namespace sedge::node
