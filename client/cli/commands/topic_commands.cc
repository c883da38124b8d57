// `sedge topic ...`: the work.
#include <algorithm>
#include <cstdio>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/json_output.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/output/problem_groups.h"
#include "client/cli/scaling/commands.h"
#include "client/cli/output/table.h"
#include "client/cli/commands/totals.h"
#include "schema/support/counted.h"
#include "schema/topics/automatic_settings.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/topics/topic_settings.h"

namespace sedge::cli {
namespace {

constexpr const char* kConfigExample = "retention=7d";

std::string config_text(const TopicInfo& topic) {
    std::vector<std::string> parts;
    for (const auto& [key, value] : topic.config) parts.push_back(key + "=" + value);
    return printable(join(parts, " "));
}

// The fewest that a partition has, once its move has ended.
std::size_t replicas_of(const TopicInfo& topic) {
    const auto count = [](const PartitionInfo& each) { return each.moving_to.empty() ? each.replicas.size() : each.moving_to.size(); };
    return topic.partitions.empty() ? 0 : count(*std::ranges::min_element(topic.partitions, {}, count));
}

std::string partition_table(const TopicInfo& topic, Display display) {
    const bool has_moves = std::ranges::any_of(topic.partitions, [](const PartitionInfo& each) { return !each.moving_to.empty(); });
    std::vector<std::string> titles{"PARTITION", "LEADER", "EPOCH", "REPLICAS", "ISR", "START", "END", "HIGH_WATERMARK", "BYTES"};
    if (has_moves) titles.emplace_back("MOVING_TO");
    const bool has_held = std::ranges::any_of(topic.partitions, [](const PartitionInfo& each) { return each.stable_end.has_value(); });
    if (has_held) titles.emplace_back("STABLE_END");
    Table table(std::move(titles));
    for (const auto& partition : topic.partitions) {
        std::vector<std::string> cells{std::to_string(partition.partition.value), partition.leader.value_or("none"), std::to_string(partition.epoch.value),
                                       join(partition.replicas), join(partition.isr), std::to_string(partition.start.value),
                                       std::to_string(partition.end.value), std::to_string(partition.high_watermark.value),
                                       display != Display::pipe ? human_bytes(partition.bytes) : std::to_string(partition.bytes)};
        if (has_moves) cells.push_back(partition.moving_to.empty() ? "-" : join(partition.moving_to));
        if (has_held) cells.push_back(std::to_string(partition.stable_end.value_or(partition.high_watermark).value));
        table.row(std::move(cells), !partition.leader ? Tone::bad : partition.isr.size() < partition.replicas.size() ? Tone::warning : Tone::plain);
    }
    return table.text(display);
}

std::string shape_text(std::size_t partitions, std::size_t replicas) {
    return counted(partitions, "partition") + ", " + counted(replicas, "replica");
}

int show_topic(const Context& context, const TopicInfo& topic, const char* done, std::optional<bool> is_created = std::nullopt) {
    if (context.json) return print(json_of(topic, is_created)) ? kDone : kLeftUndone;
    const auto line = "topic " + topic.name + " " + done + ": " + shape_text(topic.partitions.size(), replicas_of(topic)) + ", " + config_text(topic) + "\n";
    return print(line) ? kDone : kLeftUndone;
}

int show_existing_topic(const Context& context, const TopicInfo& topic, const TopicArguments& arguments) {
    const std::size_t replicas = arguments.replicas == kDefaultReplicas ? replicas_of(topic) : arguments.replicas;
    if (topic.partitions.size() != arguments.partitions || replicas_of(topic) != replicas)
        complain("note: " + topic.name + " was left as it is, and does not have the requested " + shape_text(arguments.partitions, replicas));
    return show_topic(context, topic, "exists already", false);
}

int report_topic_failure(const Context& context, Admin& admin, const std::string& verb, const std::string& name, const Status& status) {
    const std::string node = admin.last_node();
    return report_failure(context, verb + " topic " + name, with_suggestion(admin, status, name), node);
}

}  // namespace

int topic_create(const Context& context, const TopicArguments& arguments) {
    auto config = parse_pairs(arguments.config, kConfigExample);
    if (!config) return kUsage;
    if (arguments.names_auto) config->emplace_back(kAutomatic, "replicas");
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto made = admin.create_topic({arguments.name, arguments.partitions, arguments.replicas, std::move(*config)});
    // Also when too few nodes are alive for its replicas: a start-up script must get past a topic that is there.
    if (!made.ok() && arguments.if_not_exists && exit_code_of(made.status()) == kRefused) {
        const auto existing = admin.describe_topic(arguments.name);
        if (existing.ok() && made.status().code != ErrorCode::topic_exists) complain("note: " + made.status().message);
        if (existing.ok()) return show_existing_topic(context, *existing, arguments);
    }
    if (!made.ok()) return report_failure(context, "create topic " + arguments.name, made.status(), admin.last_node());
    return show_topic(context, *made, "created", arguments.if_not_exists ? std::optional(true) : std::nullopt);
}

int topic_alter(const Context& context, const TopicArguments& arguments) {
    const auto config = parse_pairs(arguments.config, kConfigExample);
    if (!config) return kUsage;
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto altered = admin.alter_topic(arguments.name, *config);
    if (!altered.ok()) return report_topic_failure(context, admin, "alter", arguments.name, altered.status());
    const bool sets_replicas = std::ranges::any_of(*config, [](const auto& pair) { return pair.first == "replicas"; });
    if (!sets_replicas || arguments.no_wait) return show_topic(context, *altered, "altered");
    if (const int code = wait_for_replicas(context, admin, *altered); code != kDone) return code;
    const auto moved = admin.describe_topic(arguments.name);
    return show_topic(context, moved.ok() ? *moved : *altered, "altered");
}

int topic_delete(const Context& context, const TopicArguments& arguments) {
    if (arguments.name == kGroupsTopic && !arguments.accept_loss) {
        std::fputs("sedge: every consumer group would forget how far it has read; if you mean it, add --accept-loss\n", stderr);
        return kUsage;
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto status = admin.delete_topic(arguments.name);
    if (!status.ok()) return report_topic_failure(context, admin, "delete", arguments.name, status);
    return print(context.json ? deleted_topic_json(arguments.name, kIndented) : "topic " + arguments.name + " deleted\n") ? kDone : kLeftUndone;
}

int topic_recover(const Context& context, const TopicArguments& arguments) {
    if (!arguments.accept_loss) {
        std::fputs("sedge: this gives up acknowledged records for good; if you mean it, add --accept-loss\n", stderr);
        return kUsage;
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto partition = arguments.partition ? std::optional(PartitionIndex{*arguments.partition}) : std::nullopt;
    const auto recovered = admin.recover_topic(arguments.name, partition, arguments.damaged);
    if (!recovered.ok()) return report_topic_failure(context, admin, "recover", arguments.name, recovered.status());
    if (context.json) return print(recovered_json(arguments.name, *recovered, kIndented)) ? kDone : kLeftUndone;
    std::string text;
    for (const auto& each : *recovered) {
        text += "partition " + std::to_string(each.partition.value) + " goes on at node " + printable(each.node);
        if (each.lost_to > each.lost_from)
            text += "; offsets " + std::to_string(each.lost_from.value) + " to " + std::to_string(each.lost_to.value - 1) + " are lost";
        else if (!arguments.damaged)
            text += "; any records that it had from offset " + std::to_string(each.lost_from.value) + " on are lost";
        text += "\n";
    }
    return print(text.empty() ? "nothing to recover: in-sync replicas are available\n" : text) ? kDone : kLeftUndone;
}

int topic_list(const Context& context) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto topics = admin.list_topics();
    if (!topics.ok()) return report_failure(context, "list topics", topics.status(), admin.last_node());
    const Totals bytes = topic_bytes(admin, *topics);
    if (context.json) return print(json_of(*topics, bytes)) ? kDone : kLeftUndone;
    Table table({"TOPIC", "PARTITIONS", "REPLICAS", "BYTES"});
    for (std::size_t i = 0; i < topics->size(); ++i) {
        const TopicInfo& topic = (*topics)[i];
        const std::string size = !bytes[i] ? "?" : context.display != Display::pipe ? human_bytes(*bytes[i]) : std::to_string(*bytes[i]);
        table.row({topic.name, std::to_string(topic.partitions.size()), std::to_string(replicas_of(topic)), size});
    }
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

int topic_describe(const Context& context, const TopicArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto topic = admin.describe_topic(arguments.name);
    if (!topic.ok()) return report_topic_failure(context, admin, "describe", arguments.name, topic.status());
    if (context.json) return print(json_of(*topic)) ? kDone : kLeftUndone;
    std::string text = "topic   " + topic->name + "\nid      " + to_string(topic->id) + "\nconfig  " + config_text(*topic) + "\n";
    text += "limit   " + std::to_string(max_lone_bytes_of(*topic)) + " bytes for a message\n\n";
    text += partition_table(*topic, context.display);
    // What is wrong with its partitions, and what to do.
    if (auto health = admin.cluster_health(); health.ok()) {
        std::erase_if(health->problems, [&](const HealthProblem& problem) { return !problem.subject.starts_with(topic->name + "/"); });
        for (const auto& problem : grouped_problems(health->problems, false)) text += "\n" + printable(problem.subject + ": " + problem.message) + "\n";
    }
    return print(text) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
