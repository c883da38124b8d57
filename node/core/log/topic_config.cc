#include "node/core/log/topic_config.h"

#include <algorithm>

#include "node/core/log/topic_config_names.h"
#include "schema/util/quantity.h"

namespace sedge::node {
namespace {

Status wrong(std::string_view key, std::string_view value, std::string_view wanted, const std::string& cause = {}) {
    return {ErrorCode::invalid_config,
            std::string(key) + "=" + std::string(excerpt(value)) + ": wanted " + std::string(wanted) + (cause.empty() ? "" : " (" + cause + ")")};
}

Status set_min_insync(TopicConfig& config, std::string_view value) {
    const auto count = parse_whole_number(value);
    if (!count || *count < 1 || *count > limits::kMaxReplicas) return wrong("min_insync", value, "1 to 7");
    config.min_insync = static_cast<std::uint32_t>(*count);
    return {};
}

Status set_retention(TopicConfig& config, std::string_view value) {
    if (means_unlimited(value)) {
        config.retention_ms.reset();
        return {};
    }
    const auto retention_ms = parse_duration_ms(value);
    if (!retention_ms || *retention_ms == 0)
        return wrong("retention", value, "a time such as 90s, 12h or 7d, or -1 for ever", duration_problem(value));
    config.retention_ms = *retention_ms;
    return {};
}

Status set_retention_bytes(TopicConfig& config, std::string_view value) {
    if (means_unlimited(value)) {
        config.retention_bytes.reset();
        return {};
    }
    const auto bytes = parse_size_bytes(value);
    if (!bytes || *bytes == 0) return wrong("retention_bytes", value, "a size such as 100MB, or -1 for no bound", size_problem(value));
    config.retention_bytes = *bytes;
    return {};
}

Status set_max_batch_bytes(TopicConfig& config, std::string_view value) {
    const auto bytes = parse_size_bytes(value);
    if (!bytes || *bytes < limits::kMinBatchBytes || *bytes > limits::kMaxBatchBytes)
        return wrong("max_batch_bytes", value, "1KB to 4MB", size_problem(value));
    config.max_batch_bytes = *bytes;
    return {};
}

// Kafka's tools write a list as "compact,delete", "delete, compact" or "[compact,delete]".
Status set_cleanup(TopicConfig& config, std::string_view value) {
    std::string list(value);
    std::erase_if(list, [](char each) { return each == ' ' || each == '[' || each == ']'; });
    const bool is_both = list == "compact,delete" || list == "delete,compact";
    if (!is_both && list != "compact" && list != "delete")
        return wrong("cleanup", value, "delete, compact or compact,delete");
    config.compacts = list != "delete";
    config.deletes = list != "compact";
    return {};
}

Status set_config_time(std::uint64_t& time_ms, std::string_view key, std::string_view value) {
    const auto parsed = parse_duration_ms(value);
    if (!parsed) return wrong(key, value, "a time such as 0s, 10m or 1d", duration_problem(value));
    time_ms = *parsed;
    return {};
}

Status set_max_compaction_lag(TopicConfig& config, std::string_view value) {
    const auto lag_ms = parse_duration_ms(value);
    // The highest signed number is Kafka's way to say "no limit".
    if (means_unlimited(value) || lag_ms >= std::uint64_t{INT64_MAX}) {
        config.max_compaction_lag_ms.reset();
        return {};
    }
    if (!lag_ms || *lag_ms == 0)
        return wrong("max_compaction_lag", value, "a time such as 10m or 1d, or -1 for no limit", duration_problem(value));
    config.max_compaction_lag_ms = *lag_ms;
    return {};
}

}  // namespace

Status set_config(TopicConfig& config, std::string_view key, std::string_view value) {
    if (value.size() > limits::kMaxConfigValueBytes)
        return wrong(excerpt(key), value, "at most " + std::to_string(limits::kMaxConfigValueBytes) + " characters");
    if (key == "min_insync") return set_min_insync(config, value);
    if (key == "retention") return set_retention(config, value);
    if (key == "retention_bytes") return set_retention_bytes(config, value);
    if (key == "max_batch_bytes") return set_max_batch_bytes(config, value);
    if (key == "durability") {
        if (value != "fsync" && value != "os") return wrong(key, value, "fsync or os");
        config.sync = value == "fsync";
        return {};
    }
    if (key == "cleanup") return set_cleanup(config, value);
    if (key == "tombstone_retention") return set_config_time(config.tombstone_retention_ms, key, value);
    if (key == "compaction_lag") return set_config_time(config.compaction_lag_ms, key, value);
    if (key == "max_compaction_lag") return set_max_compaction_lag(config, value);
    if (key == "timestamps") {
        if (value != "create" && value != "append") return wrong(key, value, "create or append");
        config.stamps_time = value == "append";
        return {};
    }
    const auto native = native_topic_setting(key, value);
    if (!native.ok()) return native.status();
    if (native->key.empty()) return {};
    Status status = set_config(config, native->key, native->value);
    if (!status.ok()) status.message = std::string(excerpt(key)) + " sets " + status.message;
    return status;
}

std::vector<std::pair<std::string, std::string>> config_pairs(const TopicConfig& config) {
    std::vector<std::pair<std::string, std::string>> pairs{
        {"cleanup", !config.compacts ? "delete" : config.deletes ? "compact,delete" : "compact"},
        {"durability", config.sync ? "fsync" : "os"},
        {"max_batch_bytes", format_size_bytes(config.max_batch_bytes)},
        {"min_insync", std::to_string(config.min_insync)},
        {"retention", config.retention_ms ? format_duration_ms(*config.retention_ms) : "-1"},
        {"retention_bytes", config.retention_bytes ? format_size_bytes(*config.retention_bytes) : "-1"},
    };
    if (config.compacts || config.compaction_lag_ms != 0)
        pairs.emplace_back("compaction_lag", format_duration_ms(config.compaction_lag_ms));
    if (config.compacts || config.tombstone_retention_ms != TopicConfig{}.tombstone_retention_ms)
        pairs.emplace_back("tombstone_retention", format_duration_ms(config.tombstone_retention_ms));
    if (config.stamps_time) pairs.emplace_back("timestamps", "append");
    if (config.max_compaction_lag_ms)
        pairs.emplace_back("max_compaction_lag", format_duration_ms(*config.max_compaction_lag_ms));
    std::ranges::sort(pairs);
    return pairs;
}

bool needs_feature_level_2(const TopicConfig& config) {
    return config.compacts || config.stamps_time || config.compaction_lag_ms != 0 ||
           config.tombstone_retention_ms != TopicConfig{}.tombstone_retention_ms;
}

bool needs_feature_level_3(const TopicConfig& config) { return config.max_compaction_lag_ms.has_value(); }

}  // namespace sedge::node
