#include "node/core/log/topic/topic_defaults.h"

#include <algorithm>

#include "node/core/log/topic/placement.h"
#include "schema/topics/topic_config_names.h"

namespace sedge::node {
namespace {

// Leaves `config.automatic` alone, and notes what becomes automatic in `added`.
Status apply_setting(std::string_view key, std::string_view value, std::uint64_t default_retention_ms,
                     TopicConfig& config, AutomaticSettings& automatic, AutomaticSettings& added) {
    const auto native = native_topic_setting(key, value);
    const std::string_view name = native.ok() ? native->key : std::string_view();
    if (name == kAutomatic) {
        TopicConfig listing;
        Status status = set_config(listing, key, value);
        added = listing.automatic.value_or(added);
        return status;
    }
    if (name == "min_insync") automatic.min_insync = value == kAuto;
    if (name == "retention") automatic.retention = value == kAuto;
    if (name == "max_batch_bytes") automatic.max_batch_bytes = value == kAuto;
    if (value != kAuto || (name != "min_insync" && name != "retention" && name != "max_batch_bytes"))
        return set_config(config, key, value);
    if (name == "max_batch_bytes") config.max_batch_bytes = limits::kDefaultBatchBytes;
    if (name == "retention") config.retention_ms = default_retention_ms;
    if (name == "min_insync" && !config.automatic) config.min_insync = 1;
    return {};
}

}  // namespace

bool has_automatic_replicas(const TopicDescription& topic) {
    if (topic.config.automatic) return topic.config.automatic->replicas;
    return topic.name.starts_with("__") && topic.replicas <= kAutomaticReplicas;
}

AutomaticSettings automatic_of(const TopicDescription& topic, const BrokerOptions& options) {
    const TopicConfig& config = topic.config;
    return config.automatic.value_or(AutomaticSettings{
        .min_insync = config.min_insync == 1,
        .replicas = has_automatic_replicas(topic) || (topic.replicas == 1 && options.default_replicas != 1U),
        .retention = config.retention_ms == options.default_retention_ms,
        .max_batch_bytes = config.max_batch_bytes == limits::kDefaultBatchBytes});
}

std::size_t replica_count(const TopicDescription& topic, PartitionIndex partition) {
    const PartitionPlacement* exception = exception_of(topic, partition);
    if (exception == nullptr) return ring_replicas_of(topic);
    return (exception->target.empty() ? exception->holders : exception->target).size();
}

std::size_t fewest_replicas(const TopicDescription& topic) {
    std::size_t fewest = SIZE_MAX;
    for (PartitionIndex index; index.value < topic.partitions; ++index.value)
        fewest = std::min(fewest, replica_count(topic, index));
    return fewest;
}

Status apply_settings(std::span<const std::pair<std::string, std::string>> settings, std::uint64_t default_retention_ms,
                      TopicConfig& config) {
    AutomaticSettings automatic = config.automatic.value_or(AutomaticSettings{}), added;
    for (const auto& [key, value] : settings) {
        if (Status status = apply_setting(key, value, default_retention_ms, config, automatic, added); !status.ok())
            return status;
    }
    if (added.retention && config.retention_ms)
        config.retention_ms = std::max(*config.retention_ms, default_retention_ms);
    if (config.automatic) {
        config.automatic = {automatic.min_insync || added.min_insync, automatic.replicas || added.replicas,
                            automatic.retention || added.retention, automatic.max_batch_bytes || added.max_batch_bytes};
    }
    return {};
}

void limit_min_insync(TopicDescription& topic) {
    std::uint32_t& min_insync = topic.config.min_insync;
    if (min_insync == 1 || !topic.config.is_automatic(&AutomaticSettings::min_insync)) return;
    min_insync = fewest_replicas(topic) >= kAutomaticReplicas ? kAutomaticMinInsync : 1;
}

}  // namespace sedge::node
