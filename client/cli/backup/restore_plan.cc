#include "client/cli/backup/restore_plan.h"

#include <algorithm>
#include <set>

#include "client/cli/backup/mqtt_restore.h"
#include "client/cli/backup/partition_restore.h"
#include "client/cli/backup/patterns.h"
#include "client/cli/clocks.h"
#include "client/cli/parse.h"
#include "schema/batch/crc32c.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/quantity.h"
#include "schema/topics/automatic_settings.h"
#include "schema/topics/topic_ancestors.h"
#include "schema/topics/topic_settings.h"

namespace sedge::cli::backup {
namespace {

using Stage = TopicPlan::Stage;

Status conflict(std::string why) { return {ErrorCode::invalid_config, std::move(why)}; }

std::string topic_text(const TopicCopy& copy) { return "topic '" + copy.name + "'"; }

bool takes_replicas(const NodeInfo& node) {
    const auto is_witness = [](const auto& label) {
        return label.first == "witness" && !label.second.empty() && label.second != "false";
    };
    return node.state == "alive" && node.retiring.empty() && std::ranges::none_of(node.labels, is_witness);
}

bool is_marked(const TopicInfo& existing, const Manifest& manifest, std::size_t copy) {
    return setting_of(existing.config, "retention_bytes") ==
           setting_of(restoring_config(manifest, copy), "retention_bytes");
}

bool is_overridden(const Arguments& arguments, std::string_view key) {
    return std::ranges::any_of(arguments.config, [&](const std::string& setting) {
        return trimmed(setting.substr(0, setting.find('='))) == key;
    });
}

}  // namespace

TopicConfig restoring_config(const Manifest& manifest, std::size_t copy) {
    // Odd, so that a node shows the number as it is.
    constexpr std::uint64_t kMarkBytes = 1'000'000'000'000'000'001;
    const std::uint64_t tag =
        crc32c(std::as_bytes(std::span(manifest.copies[copy].id.bytes)), static_cast<std::uint32_t>(copy));
    return {{"cleanup", "delete"},
            {"retention", "-1"},
            {"retention_bytes", std::to_string(kMarkBytes + 2 * tag)},
            {"max_batch_bytes", std::to_string(limits::kMaxBatchBytes)},
            {"durability", "fsync"}};
}

std::string setting_of(const TopicConfig& config, std::string_view key) {
    const auto found = std::ranges::find(config, key, &TopicConfig::value_type::first);
    return found == config.end() ? std::string() : found->second;
}

std::map<std::string, std::vector<CommittedOffset>> group_offsets_of(const TopicCopy& copy) {
    std::map<std::string, std::vector<CommittedOffset>> groups;
    for (std::uint32_t index = 0; index < copy.partitions.size(); ++index) {
        const PartitionCopy& partition = copy.partitions[index];
        for (const auto& [group, offset] : partition.groups) {
            const auto metadata = partition.group_metadata.find(group);
            groups[group].push_back(
                {copy.name, {index}, offset, {}, metadata == partition.group_metadata.end() ? "" : metadata->second});
        }
    }
    return groups;
}

Result<std::vector<std::size_t>> select_copies(const Manifest& manifest, const Arguments& arguments, Report& report) {
    std::map<std::string, std::size_t> selected;
    for (const std::size_t number : arguments.copies) {
        if (number == 0 || number > manifest.copies.size())
            return conflict(formatted("the backup has no copy {}; `sedge backup --verify` lists them", number));
        const TopicCopy& copy = manifest.copies[number - 1];
        if (selected.emplace(copy.name, number - 1).first->second != number - 1)
            return conflict("--copy names two copies of " + topic_text(copy));
    }
    std::vector<std::string> names;
    for (std::size_t index = 0; index < manifest.copies.size(); ++index) {
        const TopicCopy& copy = manifest.copies[index];
        if (copy.state == CopyState::replaced) continue;
        names.push_back(copy.name);
        if (arguments.topics.empty() ? !arguments.copies.empty() : !matches_any(arguments.topics, copy.name)) continue;
        if (copy.state == CopyState::current || std::ranges::count(arguments.topics, copy.name) != 0) {
            selected.emplace(copy.name, index);
        } else if (!selected.contains(copy.name)) {
            report.note(topic_text(copy) + " had been deleted, and is left out; `--topic " + copy.name +
                        "` restores it");
        }
    }
    if (Status status = check_patterns(arguments.topics, names, "the backup"); !status.ok()) return status;
    std::vector<std::size_t> copies;
    for (const auto& [name, index] : selected) {
        if (manifest.copies[index].finished_ms == 0 && !arguments.accepts_unfinished) {
            return conflict("the backup of topic '" + name +
                            "' is unfinished; run `sedge backup` again, or restore what it has with --unfinished");
        }
        copies.push_back(index);
    }
    return copies;
}

Status rename_copies(Manifest& manifest, std::vector<std::size_t>& copies, std::string_view as) {
    constexpr std::string_view kPlaceholder = "{topic}";
    std::erase_if(copies, [&](std::size_t copy) { return is_mqtt_state(manifest.copies[copy]); });
    const std::size_t at = as.find(kPlaceholder);
    if (at == std::string_view::npos && copies.size() > 1)
        return conflict("--as needs {topic} for more than one topic, such as 'old.{topic}'");
    for (const std::size_t copy : copies) {
        std::string& name = manifest.copies[copy].name;
        name = at == std::string_view::npos ? std::string(as) : std::string(as).replace(at, kPlaceholder.size(), name);
        if (const Status status = check_topic_name(name); !status.ok()) return conflict("--as: " + status.message);
        if (name.starts_with("__")) return conflict("--as: names that begin with '__' are the mesh's own");
    }
    return {};
}

Result<RestorePlan> RestorePlanner::plan(const std::vector<std::size_t>& copies, const ClusterInfoResponse& cluster) {
    const auto nodes = static_cast<std::uint32_t>(std::ranges::count_if(cluster.nodes, takes_replicas));
    std::vector<std::size_t> plain;
    std::vector<TopicPlan> mqtt_state;
    for (const std::size_t copy : copies) {
        if (!is_mqtt_state(manifest_.copies[copy])) {
            plain.push_back(copy);
        } else if (Status status = choose_replicas(mqtt_state.emplace_back(TopicPlan{copy}), nodes); !status.ok()) {
            return status;
        }
    }
    auto topics = plan_topics(plain, nodes);
    if (!topics.ok()) return topics.status();
    for (TopicPlan& topic : topics.value()) {
        if (!arguments_.as) name_ancestors(topic);
    }
    if (Status status = arguments_.skips_groups ? Status{} : check_groups(*topics); !status.ok()) return status;
    RestorePlan planned{std::move(topics).value(), std::move(mqtt_state), {}};
    if (Status status = plan_users(planned); !status.ok()) return status;
    return planned;
}

// --- Topics ---

Result<std::vector<TopicPlan>> RestorePlanner::plan_topics(const std::vector<std::size_t>& copies,
                                                           std::uint32_t nodes) {
    // Asking for the permission here keeps a restore from stopping halfway for the lack of it.
    std::vector<std::optional<TopicInfo>> existing;
    bool is_resumed = false;
    for (const std::size_t copy : copies) {
        auto described = admin_.describe_topic_for(Operation::manage, manifest_.copies[copy].name);
        if (!described.ok() && described.status().code != ErrorCode::unknown_topic) return described.status();
        is_resumed = is_resumed || (described.ok() && is_marked(*described, manifest_, copy));
        existing.push_back(described.ok() ? std::optional(std::move(described).value()) : std::nullopt);
    }
    std::vector<TopicPlan> topics;
    for (std::size_t i = 0; i < copies.size(); ++i) {
        const std::optional<TopicInfo>& there = existing[i];
        TopicPlan& topic = topics.emplace_back(TopicPlan{copies[i]});
        Status status = there ? find_stage(topic, *there, is_resumed) : choose_replicas(topic, nodes);
        if (arguments_.skips_occupied && status.code == ErrorCode::topic_exists) {
            report_.note(topic_text(manifest_.copies[topic.copy]) + " is occupied, and is left out");
            topics.pop_back();
            continue;
        }
        if (status.ok()) status = choose_config(topic);
        if (!status.ok()) return status;
    }
    return topics;
}

Status RestorePlanner::find_stage(TopicPlan& topic, const TopicInfo& existing, bool is_resumed) {
    const TopicCopy& copy = manifest_.copies[topic.copy];
    const std::string advice =
        "; delete it with `sedge topic delete " + copy.name +
        "`, or choose others with --topic. --as 'old.{topic}' restores beside it, and --skip-occupied leaves it out";
    const auto has_records = [](const PartitionInfo& partition) { return partition.start < partition.end; };
    Status occupied{ErrorCode::topic_exists, topic_text(copy) + " already has records" + advice};
    topic.stage = is_marked(existing, manifest_, topic.copy)              ? Stage::begun
                  : std::ranges::any_of(existing.partitions, has_records) ? Stage::finished
                                                                          : Stage::empty;
    if (topic.stage == Stage::finished && !is_resumed) {
        for (const PartitionInfo& each : existing.partitions) {
            if (each.start == each.end) continue;
            const Reply reply =
                mesh_.call({copy.name, each.partition}, OriginCursorsRequest{copy.name, each.partition});
            if (reply.status.ok() && !std::get<OriginCursorsResponse>(reply.body).origins.empty())
                occupied.message +=
                    ". Links fill this topic: run `sedge link pause` at their meshes before you delete it";
            break;
        }
        return occupied;
    }
    // A connected MQTT subscriber has its topic created again, with the default number of partitions.
    const bool may_grow = topic.stage == Stage::empty && existing.partitions.size() < copy.partitions.size();
    if (existing.partitions.size() != copy.partitions.size() && !may_grow) {
        return conflict(formatted("{} exists with {}, but has {} in the backup{}", topic_text(copy),
                                  counted(existing.partitions.size(), "partition"), copy.partitions.size(), advice));
    }
    topic.id = existing.id;
    topic.must_grow = may_grow;
    const PartitionInfo& first = existing.partitions.front();
    topic.replicas = static_cast<std::uint32_t>((first.moving_to.empty() ? first.replicas : first.moving_to).size());

    // A description may have stale offsets if a leader is slow, so the leaders have the last word.
    for (std::uint32_t index = 0; index < existing.partitions.size(); ++index) {
        PartitionRestore partition(mesh_, directory_, manifest_, {topic.copy, {index}});
        if (topic.stage == Stage::empty) {
            const auto start = mesh_.offset_of(partition.address(), ListOffsetsRequest::At::start);
            const auto end = start.ok() ? mesh_.offset_of(partition.address(), ListOffsetsRequest::At::end) : start;
            if (!end.ok()) return end.status();
            if (*start < *end) return occupied;
            if (*end <= partition.copy().start) continue;
            return {ErrorCode::topic_exists, formatted("{} has used the offsets below {} already{}",
                                                       partition.address().text(), end->value, advice)};
        }
        const auto position = partition.locate();
        if (!position.ok() && position.status().code != ErrorCode::topic_exists) return position.status();
        if (topic.stage == Stage::finished && (!position.ok() || *position != partition.copy().end)) return occupied;
        if (!position.ok())
            return {ErrorCode::topic_exists, partition.address().text() + ": " + position.status().message + advice};
    }
    return {};
}

// A backup of release 0.4 or older does not say which settings were chosen, so those with the default value were not.
static AutomaticSettings automatic_in(const TopicCopy& copy) {
    return parse_automatic(setting_of(copy.config, kAutomatic))
        .value_or(AutomaticSettings{setting_of(copy.config, "min_insync") == "1", copy.replicas == 1,
                                    setting_of(copy.config, "retention") == "7d",
                                    setting_of(copy.config, "max_batch_bytes") == "1MB"});
}

Status RestorePlanner::choose_replicas(TopicPlan& topic, std::uint32_t nodes) {
    const TopicCopy& copy = manifest_.copies[topic.copy];
    const std::uint32_t wanted = automatic_in(copy).replicas ? kAutomaticReplicas : copy.replicas;
    topic.replicas = arguments_.replicas.value_or(std::clamp(nodes, 1U, wanted));
    if (topic.replicas > nodes) {
        return conflict(topic_text(copy) + " cannot have " + counted(topic.replicas, "replica") + ": the mesh has " +
                        counted(nodes, "node") + " to hold them");
    }
    if (!arguments_.replicas && topic.replicas < copy.replicas) {
        report_.note(formatted("{} gets {} instead of {}, because the mesh has no more nodes for it", topic_text(copy),
                               counted(topic.replicas, "replica"), copy.replicas));
    }
    return {};
}

Status RestorePlanner::choose_config(TopicPlan& topic) {
    const TopicCopy& copy = manifest_.copies[topic.copy];
    std::map<std::string, std::string> config(copy.config.begin(), copy.config.end());
    AutomaticSettings automatic = automatic_in(copy);
    if (parse_whole_number(setting_of(copy.config, "min_insync")) > topic.replicas &&
        !is_overridden(arguments_, "min_insync")) {
        config["min_insync"] = std::to_string(topic.replicas);
        if (!automatic.min_insync)
            report_.note(topic_text(copy) + " gets min_insync=" + config["min_insync"] +
                         ", the number of its replicas");
    }
    // A topic that gets fewer replicas than it had gains them again as the mesh grows.
    automatic.replicas =
        !arguments_.replicas && (automatic.replicas || topic.replicas < std::min(copy.replicas, kAutomaticReplicas));
    automatic.min_insync = automatic.min_insync && !is_overridden(arguments_, "min_insync");
    automatic.retention = automatic.retention && !is_overridden(arguments_, "retention");
    automatic.max_batch_bytes = automatic.max_batch_bytes && !is_overridden(arguments_, "max_batch_bytes");
    config[std::string(kAutomatic)] = format_automatic(automatic);
    for (const std::string& setting : arguments_.config) {
        const std::size_t equals = setting.find('=');
        const std::string name(trimmed(setting.substr(0, equals)));
        if (find_topic_setting(name) != nullptr) config.try_emplace(name);  // a description leaves some out
        const auto found = config.find(name);
        if (equals == std::string::npos || found == config.end()) {
            std::vector<std::string> keys;
            for (const auto& [key, value] : copy.config) keys.push_back(key);
            return conflict("-c " + setting + ": wanted KEY=VALUE, with one of the keys " + join(keys, ", "));
        }
        found->second = trimmed(setting.substr(equals + 1));
    }
    if (parse_whole_number(config["min_insync"]) > topic.replicas) {
        return conflict(topic_text(copy) + " gets " + counted(topic.replicas, "replica") +
                        ", so it cannot have min_insync=" + config["min_insync"]);
    }
    topic.config.assign(config.begin(), config.end());
    return {};
}

void RestorePlanner::name_ancestors(TopicPlan& topic) {
    const TopicCopy& copy = manifest_.copies[topic.copy];
    TopicAncestors ancestors{{manifest_.mesh_id, copy.id, unix_time_ms()}};
    for (const PartitionCopy& partition : copy.partitions) {
        ancestors.front().ends.push_back({partition.last_epoch, partition.end});
        ancestors.front().pasts.push_back(partition.past_epochs);
    }
    const TopicAncestors older = parse_ancestors(copy.restored_from).value_or(TopicAncestors());
    ancestors.insert(ancestors.end(), older.begin(), older.end());
    std::string text = format_ancestors_to_fit(std::move(ancestors));
    if (text == kNoAncestors || !parse_ancestors(text))
        return report_.note(topic_text(copy) +
                            " has too many partitions to remember its past, so a link copies it anew");
    topic.restored_from = std::move(text);
}

Status RestorePlanner::check_retention(const TopicPlan& topic, std::uint64_t largest_batch_bytes) const {
    // A partition that is at its limit holds a little more, because retention deletes whole ranges of batches.
    constexpr std::uint64_t kSlackShare = 8, kSlackBytes = 16U << 10U;
    const std::string setting = setting_of(topic.config, "retention_bytes");
    const auto limit = parse_size_bytes(setting);
    if (!limit || topic.stage == Stage::finished || is_overridden(arguments_, "retention_bytes")) return {};
    if (setting_of(topic.config, "cleanup") == "compact") return {};  // retention does not apply
    const TopicCopy& copy = manifest_.copies[topic.copy];
    for (const PartitionCopy& partition : copy.partitions) {
        const std::uint64_t excess = partition.bytes() - std::min(partition.bytes(), *limit);
        if (excess <= *limit / kSlackShare + 2 * largest_batch_bytes + kSlackBytes) continue;
        return conflict(topic_text(copy) + " has retention_bytes=" + setting + ", but a partition in the backup has " +
                        human_bytes(partition.bytes()) + ", so the mesh would delete the oldest records at once; add " +
                        "`-c retention_bytes=-1` to keep them, or `-c retention_bytes=" + setting + "` to accept that");
    }
    return {};
}

// --- Groups and users ---

// Only a group without members takes offsets from outside.
Status RestorePlanner::check_groups(const std::vector<TopicPlan>& topics) {
    std::set<std::string> restored;
    for (const TopicPlan& topic : topics) {
        if (topic.stage == Stage::finished) continue;
        for (const auto& [group, offsets] : group_offsets_of(manifest_.copies[topic.copy])) restored.insert(group);
    }
    const std::vector<std::string> names(restored.begin(), restored.end());
    const auto described = admin_.describe_groups(names);
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string advice = "; --no-groups leaves out the groups' offsets";
        if (!described[i].ok() && described[i].status().code != ErrorCode::unknown_group)
            return {described[i].status().code, described[i].status().message + advice};
        if (described[i].ok() && !described[i]->members.empty())
            return conflict("group '" + names[i] + "' has members, which have to stop first" + advice);
    }
    return {};
}

Status RestorePlanner::plan_users(RestorePlan& plan) {
    if (!arguments_.includes_users() || manifest_.users.empty()) return {};
    const std::string advice = "; --no-users leaves out the users";
    const auto existing = mesh_.users_with_passwords();
    if (!existing.ok()) return Status{existing.status().code, existing.status().message + advice};
    std::map<std::string_view, const UserInfo*> by_name, by_key;
    for (const UserInfo& user : *existing) by_name[user.name] = by_key[user.public_key] = &user;

    plan.users = manifest_.users;
    for (UserInfo& user : plan.users) {
        const auto owner = user.public_key.empty() ? by_key.end() : by_key.find(user.public_key);
        if (owner != by_key.end() && owner->second->name != user.name)
            return conflict("the key of user '" + user.name + "' belongs to '" + owner->second->name + "' now" +
                            advice);
        const auto found = by_name.find(user.name);
        if (found == by_name.end()) {
            plan.returning_users.push_back(user.name);
            continue;
        }
        const UserInfo& there = *found->second;
        if (there.public_key != user.public_key || there.password != user.password || there.quota != user.quota)
            return conflict("user '" + user.name + "' exists with another key, password or quota" + advice);
        std::erase_if(user.permissions,
                      [&](const Permission& each) { return std::ranges::count(there.permissions, each) != 0; });
        if (!user.permissions.empty()) plan.returning_users.push_back(user.name);
    }
    return {};
}

}  // namespace sedge::cli::backup
