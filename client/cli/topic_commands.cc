// `sedge topic ...`: the work.
#include <cstdio>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/cli/json_output.h"
#include "client/cli/output.h"
#include "client/cli/parse.h"
#include "client/cli/table.h"

namespace sedge::cli {
namespace {

constexpr const char* kConfigExample = "retention=7d";

std::string config_text(const TopicInfo& topic) {
    std::vector<std::string> parts;
    for (const auto& [key, value] : topic.config) parts.push_back(key + "=" + value);
    return join(parts, " ");
}

int show_topic(const Context& context, const TopicInfo& topic, const char* done) {
    if (context.json) return print(json_of(topic)) ? kDone : kLeftUndone;
    const auto line = std::string("topic ") + topic.name + " " + done + ": " + std::to_string(topic.partitions.size()) +
                      (topic.partitions.size() == 1 ? " partition" : " partitions") + ", " + config_text(topic) + "\n";
    return print(line) ? kDone : kLeftUndone;
}

}  // namespace

int topic_create(const Context& context, const TopicArguments& arguments) {
    auto config = parse_pairs(arguments.config, kConfigExample);
    if (!config) return kUsage;
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto made = admin.create_topic({arguments.name, arguments.partitions, arguments.replicas, std::move(*config)});
    if (!made.ok()) return report_failure(context, "create topic " + arguments.name, made.status(), admin.last_node());
    return show_topic(context, *made, "created");
}

int topic_alter(const Context& context, const TopicArguments& arguments) {
    const auto config = parse_pairs(arguments.config, kConfigExample);
    if (!config) return kUsage;
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto altered = admin.alter_topic(arguments.name, *config);
    if (!altered.ok()) return report_failure(context, "alter topic " + arguments.name, altered.status(), admin.last_node());
    return show_topic(context, *altered, "altered");
}

int topic_delete(const Context& context, const TopicArguments& arguments) {
    if (arguments.name == kGroupsTopic && !arguments.accept_loss) {
        std::fputs("sedge: every consumer group would forget how far it has read; if you mean it, add --accept-loss\n", stderr);
        return kUsage;
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto status = admin.delete_topic(arguments.name);
    if (!status.ok()) return report_failure(context, "delete topic " + arguments.name, status, admin.last_node());
    return print(context.json ? json_of_deleted(arguments.name) : "topic " + arguments.name + " deleted\n") ? kDone : kLeftUndone;
}

int topic_recover(const Context& context, const TopicArguments& arguments) {
    if (!arguments.accept_loss) {
        std::fputs("sedge: this gives up acknowledged records for good; if you mean it, add --accept-loss\n", stderr);
        return kUsage;
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto partition = arguments.partition ? std::optional(PartitionIndex{*arguments.partition}) : std::nullopt;
    const auto recovered = admin.recover_topic(arguments.name, partition, arguments.damaged);
    if (!recovered.ok()) return report_failure(context, "recover topic " + arguments.name, recovered.status(), admin.last_node());
    if (context.json) return print(json_of_recovered(arguments.name, *recovered)) ? kDone : kLeftUndone;
    std::string text;
    for (const auto& each : *recovered) {
        text += "partition " + std::to_string(each.partition.value) + " goes on at node " + each.node;
        if (each.lost_to > each.lost_from)
            text += "; offsets " + std::to_string(each.lost_from.value) + " to " + std::to_string(each.lost_to.value - 1) + " are lost";
        text += "\n";
    }
    return print(text.empty() ? "nothing to recover: in-sync replicas are available\n" : text) ? kDone : kLeftUndone;
}

int topic_list(const Context& context) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto topics = admin.list_topics();
    if (!topics.ok()) return report_failure(context, "list topics", topics.status(), admin.last_node());
    if (context.json) return print(json_of(*topics)) ? kDone : kLeftUndone;
    Table table({"TOPIC", "PARTITIONS", "REPLICAS"});
    for (const auto& topic : *topics) {
        const auto replicas = topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
        table.row({topic.name, std::to_string(topic.partitions.size()), std::to_string(replicas)});
    }
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

int topic_describe(const Context& context, const TopicArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto topic = admin.describe_topic(arguments.name);
    if (!topic.ok()) return report_failure(context, "describe topic " + arguments.name, topic.status(), admin.last_node());
    if (context.json) return print(json_of(*topic)) ? kDone : kLeftUndone;
    std::string text = "topic   " + topic->name + "\nid      " + to_string(topic->id) + "\nconfig  " + config_text(*topic) + "\n\n";
    Table table({"PARTITION", "LEADER", "EPOCH", "REPLICAS", "ISR", "START", "END", "HIGH_WATERMARK", "BYTES"});
    for (const auto& partition : topic->partitions)
        table.row({std::to_string(partition.partition.value), partition.leader.value_or("none"), std::to_string(partition.epoch.value),
                   join(partition.replicas), join(partition.isr), std::to_string(partition.start.value),
                   std::to_string(partition.end.value), std::to_string(partition.high_watermark.value),
                   context.display != Display::pipe ? human_bytes(partition.bytes) : std::to_string(partition.bytes)},
                  !partition.leader ? Tone::bad : partition.isr.size() < partition.replicas.size() ? Tone::warning : Tone::plain);
    text += table.text(context.display);
    // What is wrong with its partitions, and what to do.
    if (const auto health = admin.cluster_health(); health.ok())
        for (const auto& problem : health->problems)
            if (problem.subject.starts_with(topic->name + "/")) text += "\n" + problem.subject + ": " + problem.message + "\n";
    return print(text) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
