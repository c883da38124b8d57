#include "client/cli/commands/purge_command.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/cli/command_builder.h"
#include "client/cli/commands/late_records.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::cli {
namespace {

struct PurgeArguments {
    std::string topic;
    std::string before = "end";
    std::optional<std::uint32_t> partition;
};

struct PartitionPurge {
    PartitionIndex partition;
    Offset old_start;
    Offset start;
};

// Finds all offsets before anything is deleted. A repeated request then deletes nothing that was written meanwhile.
Result<std::vector<PartitionPurge>> plan_purge(Admin& admin, const PurgeArguments& arguments, StartAt before) {
    const auto topic = admin.describe_topic(arguments.topic);
    if (!topic.ok()) return with_suggestion(admin, topic.status(), arguments.topic);
    const std::size_t count = topic->partitions.size();
    if (arguments.partition && *arguments.partition >= count) return no_such_partition(*arguments.partition, count);
    std::vector<PartitionIndex> partitions;
    for (std::uint32_t i = 0; i < count; ++i) {
        if (arguments.partition.value_or(i) == i) partitions.push_back(PartitionIndex{i});
    }
    if (before.kind == StartAt::Kind::offset) {
        Status status = check_not_beyond_end(admin, arguments.topic, partitions, Offset{before.value},
                                             "choose one with -p, or say --before @TIME");
        if (!status.ok()) return status;
    }
    const auto old_starts = admin.offsets_at(arguments.topic, partitions, StartAt::beginning());
    if (!old_starts.ok()) return old_starts.status();
    // The end that consumers see lies before the oldest open transaction, and a purge of everything includes that.
    const auto starts = before.kind == StartAt::Kind::end
                            ? admin.end_offsets(arguments.topic, partitions, Isolation::uncommitted)
                            : admin.offsets_at(arguments.topic, partitions, before);
    if (!starts.ok()) return starts.status();
    std::vector<PartitionPurge> plan;
    plan.reserve(partitions.size());
    for (std::size_t i = 0; i < partitions.size(); ++i) plan.push_back({partitions[i], (*old_starts)[i], (*starts)[i]});
    return plan;
}

std::uint64_t purged_records(const PartitionPurge& purge) {
    return purge.start - std::min(purge.start, purge.old_start);
}

std::string purges_as_json(const std::string& topic, const std::vector<PartitionPurge>& purges) {
    auto partitions = nlohmann::ordered_json::array();
    for (const PartitionPurge& each : purges) {
        partitions.push_back(
            {{"partition", each.partition.value}, {"start", each.start.value}, {"purged", purged_records(each)}});
    }
    return nlohmann::ordered_json{{"topic", topic}, {"partitions", std::move(partitions)}}.dump() + "\n";
}

std::string purges_as_text(const std::vector<PartitionPurge>& purges) {
    std::string text;
    for (const PartitionPurge& each : purges) {
        text += formatted("partition {}: {} purged; it starts at offset {}\n", each.partition.value,
                          counted(purged_records(each), "record"), each.start.value);
    }
    return text;
}

// False if no older record is left.
bool report_kept_records(const Context& context, const std::string& topic, const std::vector<PartitionPurge>& purges,
                         std::uint64_t before_ms) {
    Offsets starts;
    for (const PartitionPurge& each : purges) starts[{topic, each.partition.value}] = each.start;
    const auto late = find_late_record(context, starts, {.to_ms = before_ms});
    if (late) complain("a purge keeps everything from the first record of its time on, and " + *late);
    return late.has_value();
}

int topic_purge(const Context& context, const PurgeArguments& arguments) {
    const auto before = parse_start(arguments.before, "purge");
    if (!before.ok()) return refuse_usage(before.status().message);
    Admin admin(context.connect_options(), context.timeout_ms);
    const std::string what = "purge topic " + arguments.topic;
    const auto plan = plan_purge(admin, arguments, *before);
    if (!plan.ok()) return report_failure(context, what, plan.status(), admin.last_node());
    std::vector<PartitionPurge> done;
    int exit_code = kDone;
    for (const PartitionPurge& each : *plan) {
        const auto start = admin.purge(arguments.topic, each.partition, each.start);
        if (!start.ok()) {
            exit_code = report_failure(context, what, start.status(), admin.last_node());
            break;
        }
        done.push_back({each.partition, each.old_start, *start});
    }
    if (done.empty()) return exit_code;
    const bool is_printed = print(context.json ? purges_as_json(arguments.topic, done) : purges_as_text(done));
    const bool has_kept =
        before->kind == StartAt::Kind::time && report_kept_records(context, arguments.topic, done, before->value);
    if (exit_code == kDone) return is_printed && !has_kept ? kDone : kLeftUndone;
    complain(formatted("only {} of {} partitions were purged; run the command again", done.size(), plan->size()));
    return kLeftUndone;
}

}  // namespace

void add_purge_command(CLI::App& topic, Context& context) {
    const auto arguments = std::make_shared<PurgeArguments>();
    auto* purge = add(topic, "purge", "Delete a topic's oldest records, or all of them, and keep the topic",
                      "sedge topic purge readings --before @-7d",
                      "Offsets go on as before. Consumers that are behind continue at the new start.");
    purge->add_option("name", arguments->topic, "The topic")->required();
    purge
        ->add_option("--before", arguments->before,
                     "The first record to keep: OFFSET, @TIME, or -N to keep the last N (default: keep none)")
        ->type_name("OFFSET|@TIME");
    purge->add_option("-p,--partition", arguments->partition, "Only this partition (default: all)")
        ->transform(whole_number());
    run(purge, context, arguments, topic_purge);
}

}  // namespace sedge::cli
