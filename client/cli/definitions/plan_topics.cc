// The topics of a plan. A setting that the file leaves out returns to its default, but partitions and replicas stay.
#include <algorithm>
#include <array>
#include <ranges>

#include "client/cli/clocks.h"
#include "client/cli/definitions/plan.h"
#include "client/cli/sites/ticket.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"
#include "schema/topics/topic_config.h"
#include "schema/topics/topic_config_names.h"
#include "schema/topics/topic_pattern.h"
#include "schema/topics/topic_settings.h"

namespace sedge::cli::definitions {
namespace {

constexpr std::array<std::string_view, 4> kSetByNodes{kAutomatic, kGrownFrom, kRestoredFrom, "linked_both_ways"};

// Null for a setting that cannot be automatic.
bool AutomaticSettings::* automatic_flag(std::string_view key) {
    return key == "min_insync"        ? &AutomaticSettings::min_insync
           : key == "retention"       ? &AutomaticSettings::retention
           : key == "max_batch_bytes" ? &AutomaticSettings::max_batch_bytes
                                      : nullptr;
}

std::string default_setting(const std::string& key) {
    if (automatic_flag(key) != nullptr) return std::string(kAuto);
    for (const auto& [name, value] : node::config_pairs({})) {
        if (name == key) return value;
    }
    return std::string(find_topic_setting(key)->unlisted_value);
}

// Those that somebody has chosen, in their normal spelling.
Settings chosen_settings(const node::TopicConfig& config) {
    Settings chosen;
    for (const auto& [key, value] : node::config_pairs(config)) {
        const auto flag = automatic_flag(key);
        if (std::ranges::contains(kSetByNodes, key) ||
            (flag != nullptr ? config.is_automatic(flag) : value == default_setting(key)))
            continue;
        const bool is_literal = key == "min_insync" || value == "true";
        chosen.push_back({key, {value}, is_literal ? Setting::Form::literal : Setting::Form::text});
    }
    return chosen;
}

node::TopicConfig config_of(const TopicInfo& topic) {
    node::TopicConfig config;
    for (const auto& [key, value] : topic.config) (void)node::set_config(config, key, value);
    return config;
}

std::uint32_t replica_count_of(const TopicInfo& topic) {
    const auto count = [](const PartitionInfo& each) {
        return (each.moving_to.empty() ? each.replicas : each.moving_to).size();
    };
    return topic.partitions.empty()
               ? 0
               : static_cast<std::uint32_t>(std::ranges::min(topic.partitions | std::views::transform(count)));
}

struct WantedTopic {
    std::optional<std::uint32_t> partitions{};
    std::optional<std::uint32_t> replicas{};  // kDefaultReplicas: "auto"
    node::TopicConfig config{
        .retention_bytes = {},
        .automatic = AutomaticSettings{.min_insync = true, .retention = true, .max_batch_bytes = true}};
};

Status read_count(const Setting& setting, std::uint32_t most, std::optional<std::uint32_t>& out) {
    const std::uint64_t count = parse_whole_number(setting.value()).value_or(0);
    if (count == 0 || count > most) return mistake(formatted("{} must be 1 to {}", setting.key, most));
    out = static_cast<std::uint32_t>(count);
    return {};
}

Status read_topic_setting(const Setting& setting, WantedTopic& topic) {
    if (setting.key == "partitions") return read_count(setting, limits::kMaxPartitionsPerTopic, topic.partitions);
    if (setting.key == "replicas" && setting.value() == kAuto) {
        topic.replicas = kDefaultReplicas;
        return {};
    }
    if (setting.key == "replicas") return read_count(setting, limits::kMaxReplicas, topic.replicas);
    const auto native = node::native_topic_setting(setting.key, setting.value());
    if (!native.ok()) return native.status();
    if (std::ranges::contains(kSetByNodes, native->key))
        return mistake("the nodes set '" + setting.key + "' themselves");
    const auto flag = automatic_flag(native->key);
    if (flag != nullptr && setting.value() == kAuto) return {};
    if (flag != nullptr && topic.config.automatic) (*topic.config.automatic).*flag = false;
    return node::set_config(topic.config, setting.key, setting.value());
}

WantedTopic read_topic(Plan& plan, const Section& section) {
    std::vector<std::string> known{"partitions", "replicas"};
    for (const TopicSetting& each : kTopicSettings) {
        if (!std::ranges::contains(kSetByNodes, each.name)) known.emplace_back(each.name);
    }
    WantedTopic topic;
    for (const Setting& each : section.settings) {
        const Status status = plan.is_single(each) ? read_topic_setting(each, topic) : Status{};
        if (status.message.starts_with("there is no key"))
            plan.refuse_key(each, known);
        else if (!status.ok())
            plan.refuse(each.line, status.message);
    }
    return topic;
}

Status check_replicas(const Plan& plan, const WantedTopic& topic, const TopicInfo* old) {
    const auto nodes = static_cast<std::uint32_t>(plan.mesh.cluster.nodes.size());
    const std::uint32_t given = topic.replicas.value_or(old != nullptr ? replica_count_of(*old) : kDefaultReplicas);
    const std::uint32_t replicas = given == kDefaultReplicas ? std::min(nodes, kAutomaticReplicas) : given;
    if (replicas > nodes && (old == nullptr || replicas != replica_count_of(*old)))
        return mistake(formatted("replicas: the mesh has only {} node(s)", nodes));
    if (topic.config.required_replicas() > replicas)
        return mistake(formatted("min_insync: the topic has only {} replica(s)", replicas));
    return {};
}

// Whether records that the topic has would go at once.
Result<bool> would_delete_records(Admin& admin, const TopicInfo& topic, const node::TopicConfig& next) {
    const node::TopicConfig now = config_of(topic);
    const auto is_lower = [&](std::optional<std::uint64_t> node::TopicConfig::* limit) {
        return next.deletes &&
               (next.*limit).value_or(UINT64_MAX) < (now.deletes ? (now.*limit).value_or(UINT64_MAX) : UINT64_MAX);
    };
    // An automatic retention also waits for readers.
    const bool is_shorter = is_lower(&node::TopicConfig::retention_ms) ||
                            (next.deletes && next.retention_ms && now.is_automatic(&AutomaticSettings::retention) &&
                             !next.is_automatic(&AutomaticSettings::retention));
    for (const PartitionInfo& each : topic.partitions) {
        if (each.start == each.high_watermark) continue;
        if ((next.compacts && !now.compacts) ||
            (is_lower(&node::TopicConfig::retention_bytes) && each.bytes > next.retention_bytes))
            return true;
        if (!is_shorter) continue;
        const std::uint64_t now_ms = unix_time_ms();
        const Result<Offset> kept =
            admin.offset_at(topic.name, each.partition, now_ms - std::min(now_ms, next.retention_ms.value_or(0)));
        if (!kept.ok()) return kept.status();
        if (*kept > each.start) return true;
    }
    return false;
}

void plan_new_topic(Plan& plan, const std::string& name, const WantedTopic& wanted) {
    NewTopic topic{name, wanted.partitions.value_or(1), wanted.replicas.value_or(kDefaultReplicas)};
    Settings shown = chosen_settings(wanted.config);
    for (const Setting& each : shown) topic.config.emplace_back(each.key, each.value());
    if (wanted.replicas == kDefaultReplicas) topic.config.emplace_back(kAutomatic, "replicas");
    add_number(shown, "partitions", wanted.partitions.value_or(0));
    add_number(shown, "replicas", topic.replicas == kDefaultReplicas ? 0 : topic.replicas);
    plan.changes.push_back({"add", "topic", name, difference_text({}, shown), [&admin = plan.mesh.admin, topic] {
                                const auto made = admin.create_topic(topic);
                                return made.ok() ? Status{} : made.status();
                            }});
}

void plan_topic_change(Plan& plan, const Section& section, const WantedTopic& wanted, const TopicInfo& old) {
    const node::TopicConfig present = config_of(old);
    const Settings before = chosen_settings(present);
    Settings after = chosen_settings(wanted.config);
    if (wanted.partitions > old.partitions.size()) add_number(after, "partitions", wanted.partitions.value_or(0));
    const std::uint32_t replicas =
        present.is_automatic(&AutomaticSettings::replicas) ? kDefaultReplicas : replica_count_of(old);
    if (const std::uint32_t next = wanted.replicas.value_or(replicas); next != replicas)
        add_text(after, "replicas", next == kDefaultReplicas ? std::string(kAuto) : std::to_string(next));
    if (wanted.partitions && (wanted.partitions < old.partitions.size() ||
                              (wanted.partitions > old.partitions.size() && present.partitions_fixed)))
        return plan.refuse(section, mistake(formatted("partitions: the topic has {}, and {}", old.partitions.size(),
                                                      present.partitions_fixed ? "that number is fixed"
                                                                               : "partitions can only be added")));
    std::string detail = difference_text(before, after);
    if (detail.empty()) return;
    const Result<bool> deletes =
        plan.accepts_loss ? Result<bool>(false) : would_delete_records(plan.mesh.admin, old, wanted.config);
    if (!deletes.ok()) return plan.refuse(section, deletes.status());
    if (*deletes)
        return plan.refuse(section, mistake(detail + " would delete records; if you mean it, add --accept-loss"));
    TopicConfig config;
    for (const Setting& each : after) config.emplace_back(each.key, each.value());
    for (const Setting& each : before) {
        if (find_setting(after, each.key) == nullptr) config.emplace_back(each.key, default_setting(each.key));
    }
    plan.changes.push_back(
        {"change", "topic", old.name, std::move(detail), [&admin = plan.mesh.admin, name = old.name, config] {
             const auto altered = admin.alter_topic(name, config);
             return altered.ok() ? Status{} : altered.status();
         }});
}

}  // namespace

Settings settings_of(const TopicInfo& topic) {
    const node::TopicConfig config = config_of(topic);
    Settings settings;
    add_number(settings, "partitions", topic.partitions.size() == 1 ? 0 : topic.partitions.size());
    add_number(settings, "replicas", config.is_automatic(&AutomaticSettings::replicas) ? 0 : replica_count_of(topic));
    settings.append_range(chosen_settings(config));
    return settings;
}

void plan_topics(Plan& plan) {
    for (const Section& section : plan.wanted.topics) {
        const WantedTopic wanted = read_topic(plan, section);
        const TopicInfo* old = plan.mesh.find_topic(section.name);
        Status status = section.name.starts_with("__") ? mistake("names that begin with __ are internal")
                                                       : check_topic_name(section.name);
        if (status.ok()) status = check_replicas(plan, wanted, old);
        if (!status.ok())
            plan.refuse(section, status);
        else
            old == nullptr ? plan_new_topic(plan, section.name, wanted)
                           : plan_topic_change(plan, section, wanted, *old);
    }
}

// A topic that something fills by itself would return at once.
void plan_topic_removals(Plan& plan) {
    if (!plan.prunes) return;
    for (const TopicInfo& topic : plan.mesh.topics) {
        const std::string& name = topic.name;
        const auto matches = [&name](const std::string& each) { return subscription_matches(each, name); };
        if (std::ranges::contains(plan.wanted.topics, name, &Section::name) ||
            std::ranges::any_of(plan.used_topics, matches) || name == mqtt::kDefaultTopic || is_topic_of_sites(name))
            continue;
        if (!plan.accepts_loss)
            plan.refuse(0, "--prune would delete the topic '" + name +
                               "' with its records; add it to the file, or add --accept-loss");
        plan.changes.push_back({"remove", "topic", name, "with its records",
                                [&admin = plan.mesh.admin, name] { return admin.delete_topic(name); }});
    }
}

}  // namespace sedge::cli::definitions
