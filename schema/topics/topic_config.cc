#include "schema/topics/topic_config.h"

#include <algorithm>

#include "schema/topics/topic_config_names.h"
#include "schema/topics/topic_settings.h"
#include "schema/support/quantity.h"

namespace sedge::node {
namespace {

Status wrong(std::string_view key, std::string_view value, std::string_view wanted, const std::string& cause = {}) {
    return {ErrorCode::invalid_config,
            std::string(key) + "=" + std::string(excerpt(value)) + ": wanted " + std::string(wanted) + (cause.empty() ? "" : " (" + cause + ")")};
}

Status set_min_insync(TopicConfig& config, std::string_view value) {
    const auto count = parse_whole_number(value);
    if (!count || *count < 1 || *count > limits::kMaxReplicas) return wrong("min_insync", value, "1 to 7, or auto");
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
        return wrong("retention", value, "a time such as 90s, 12h or 7d, -1 for ever, or auto", duration_problem(value));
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
    if (!bytes || *bytes < limits::kMinBatchBytes || *bytes > limits::kMaxMessageBytes)
        return wrong("max_batch_bytes", value, "1KB to 32MB, or auto", size_problem(value));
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

Status set_durability(TopicConfig& config, std::string_view value) {
    if (value != "fsync" && value != "os") return wrong("durability", value, "fsync or os");
    config.sync = value == "fsync";
    return {};
}

Status set_linger(TopicConfig& config, std::string_view value) {
    const auto linger_ms = value == "0" ? std::optional<std::uint64_t>(0) : parse_duration_ms(value);
    if (!linger_ms) return wrong("linger", value, "a time from 0s to 2s", duration_problem(value));
    if (*linger_ms > kMaxLingerMs) return wrong("linger", value, "a time from 0s to 2s", "clients would time out");
    config.linger_ms = static_cast<std::uint32_t>(*linger_ms);
    return {};
}

Status set_timestamps(TopicConfig& config, std::string_view value) {
    if (value != "create" && value != "append") return wrong("timestamps", value, "create or append");
    config.stamps_time = value == "append";
    return {};
}

Status set_switch(bool& is_on, std::string_view key, std::string_view value) {
    if (value != "true" && value != "false") return wrong(key, value, "true or false");
    is_on = value == "true";
    return {};
}

std::string switch_text(bool is_on) { return is_on ? "true" : "false"; }

Status set_ancestors(TopicConfig& config, std::string_view value) {
    auto ancestors = parse_ancestors(value);
    if (!ancestors) return wrong(kRestoredFrom, value, "none; sedge restore sets all other values");
    config.ancestors = std::move(*ancestors);
    return {};
}

Status set_grown_from(TopicConfig& config, std::string_view value) {
    const auto counts = parse_partition_counts(value);
    if (!counts && value != kUnknownGrowth)
        return wrong(kGrownFrom, value, "rising numbers of partitions such as 1,4, none or unknown");
    config.grown_from = counts ? format_partition_counts(*counts) : std::string(kUnknownGrowth);
    return {};
}

Status set_automatic(TopicConfig& config, std::string_view value) {
    const auto settings = parse_automatic(value);
    if (!settings) return wrong(kAutomatic, value, "some of max_batch_bytes,min_insync,replicas,retention, or none");
    config.automatic = settings;
    return {};
}

std::string time_or_unlimited(std::optional<std::uint64_t> time_ms) { return time_ms ? format_duration_ms(*time_ms) : "-1"; }

struct SettingAccess {
    std::string_view name;
    Status (*set)(TopicConfig&, std::string_view value);
    std::string (*text)(const TopicConfig&);
    bool is_listed_if_compacted = false;
};

// In the order of kTopicSettings.
constexpr std::array<SettingAccess, kTopicSettings.size()> kSettingAccess{{
    {"min_insync", set_min_insync, [](const TopicConfig& c) { return std::to_string(c.min_insync); }},
    {"retention", set_retention, [](const TopicConfig& c) { return time_or_unlimited(c.retention_ms); }},
    {"retention_bytes", set_retention_bytes, [](const TopicConfig& c) { return c.retention_bytes ? format_size_bytes(*c.retention_bytes) : "-1"; }},
    {"cleanup", set_cleanup, [](const TopicConfig& c) { return std::string(!c.compacts ? "delete" : c.deletes ? "compact,delete" : "compact"); }},
    {"durability", set_durability, [](const TopicConfig& c) { return std::string(c.sync ? "fsync" : "os"); }},
    {"max_batch_bytes", set_max_batch_bytes, [](const TopicConfig& c) { return format_size_bytes(c.max_batch_bytes); }},
    {"tombstone_retention",
     [](TopicConfig& c, std::string_view value) { return set_config_time(c.tombstone_retention_ms, "tombstone_retention", value); },
     [](const TopicConfig& c) { return format_duration_ms(c.tombstone_retention_ms); }, true},
    {"compaction_lag", [](TopicConfig& c, std::string_view value) { return set_config_time(c.compaction_lag_ms, "compaction_lag", value); },
     [](const TopicConfig& c) { return format_duration_ms(c.compaction_lag_ms); }, true},
    {"timestamps", set_timestamps, [](const TopicConfig& c) { return std::string(c.stamps_time ? "append" : "create"); }},
    {"max_compaction_lag", set_max_compaction_lag, [](const TopicConfig& c) { return time_or_unlimited(c.max_compaction_lag_ms); }},
    {"partitions_fixed", [](TopicConfig& c, std::string_view value) { return set_switch(c.partitions_fixed, "partitions_fixed", value); },
     [](const TopicConfig& c) { return switch_text(c.partitions_fixed); }},
    {"stamp_writer", [](TopicConfig& c, std::string_view value) { return set_switch(c.stamps_writer, "stamp_writer", value); },
     [](const TopicConfig& c) { return switch_text(c.stamps_writer); }},
    {"linked_both_ways", [](TopicConfig& c, std::string_view value) { return set_switch(c.linked_both_ways, "linked_both_ways", value); },
     [](const TopicConfig& c) { return switch_text(c.linked_both_ways); }},
    {kGrownFrom, set_grown_from, [](const TopicConfig& c) { return c.grown_from; }},
    {"linger", set_linger, [](const TopicConfig& c) { return format_duration_ms(c.linger_ms); }},
    {kAutomatic, set_automatic, [](const TopicConfig& c) { return c.automatic ? format_automatic(*c.automatic) : std::string(); }},
}};
static_assert(std::ranges::equal(kSettingAccess, kTopicSettings, {}, &SettingAccess::name, &TopicSetting::name));

bool is_listed(const TopicConfig& config, std::size_t index) {
    const SettingAccess& access = kSettingAccess[index];
    return kTopicSettings[index].unlisted_value.empty() || (config.compacts && access.is_listed_if_compacted) ||
           access.text(config) != access.text(TopicConfig{});
}

}  // namespace

Status set_config(TopicConfig& config, std::string_view key, std::string_view value) {
    if (key == kRestoredFrom) return set_ancestors(config, value);
    if (value.size() > limits::kMaxConfigValueBytes)
        return wrong(excerpt(key), value, "at most " + std::to_string(limits::kMaxConfigValueBytes) + " characters");
    for (const SettingAccess& access : kSettingAccess)
        if (access.name == key) return access.set(config, value);
    const auto native = native_topic_setting(key, value);
    if (!native.ok()) return native.status();
    if (native->key.empty()) return {};
    Status status = set_config(config, native->key, native->value);
    if (!status.ok()) status.message = std::string(excerpt(key)) + " sets " + status.message;
    return status;
}

std::vector<std::pair<std::string, std::string>> config_pairs(const TopicConfig& config) {
    std::vector<std::pair<std::string, std::string>> pairs;
    for (std::size_t i = 0; i < kSettingAccess.size(); ++i)
        if (is_listed(config, i)) pairs.emplace_back(kSettingAccess[i].name, kSettingAccess[i].text(config));
    if (!config.ancestors.empty()) pairs.emplace_back(kRestoredFrom, format_ancestors(config.ancestors));
    std::ranges::sort(pairs);
    return pairs;
}

}  // namespace sedge::node
