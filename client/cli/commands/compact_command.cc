#include "client/cli/commands/compact_command.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>

#include "client/cli/command_builder.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/progress_bar.h"
#include "client/cli/output/table.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"

namespace sedge::cli {
namespace {

struct CompactArguments {
    std::string topic;
    std::optional<std::uint32_t> partition;
};

struct PartitionCompaction {
    PartitionIndex partition;
    std::uint64_t bytes_before = 0;
    CompactResponse last{};
};

// Repeats the request until the partition is done, or has been stuck for the time-out.
Status await_compaction(const Context& context, Admin& admin, const std::string& topic, PartitionCompaction& work,
                        const std::function<void()>& on_progress) {
    using Clock = std::chrono::steady_clock;
    std::optional<Offset> up_to;
    // A pass that fails is tried again, and seems to advance until it fails again.
    std::optional<Clock::time_point> stuck_since;
    while (!work.last.done) {
        auto response = admin.compact(topic, work.partition, up_to);
        if (!response.ok()) return response.status();
        work.last = std::move(*response);
        up_to = up_to.value_or(work.last.up_to);
        on_progress();
        if (work.last.reason.empty()) continue;
        stuck_since = stuck_since.value_or(Clock::now());
        if (Clock::now() - *stuck_since >= std::chrono::milliseconds(context.timeout_ms)) break;
    }
    return {};
}

// Each partition counts with its size, however often it is read.
Progress progress_of_compactions(const std::vector<PartitionCompaction>& all) {
    Progress progress;
    std::size_t left = 0;
    for (const PartitionCompaction& each : all) {
        const CompactResponse& last = each.last;
        const double share =
            static_cast<double>(last.bytes_read) / static_cast<double>(std::max<std::uint64_t>(last.bytes_total, 1));
        progress.total_bytes += each.bytes_before;
        progress.done_bytes +=
            last.done ? each.bytes_before : static_cast<std::uint64_t>(share * static_cast<double>(each.bytes_before));
        left += last.done ? 0 : 1;
    }
    progress.detail = counted(left, "partition") + " left";
    return progress;
}

std::string compactions_as_json(const std::string& topic, const std::vector<PartitionCompaction>& all) {
    auto partitions = nlohmann::ordered_json::array();
    for (const PartitionCompaction& each : all) {
        partitions.push_back({{"partition", each.partition.value},
                              {"done", each.last.done},
                              {"up_to", each.last.up_to.value},
                              {"bytes_before", each.bytes_before},
                              {"bytes", each.last.bytes},
                              {"reason", each.last.reason}});
    }
    const nlohmann::ordered_json document{{"topic", topic}, {"partitions", std::move(partitions)}};
    return document.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

std::string compactions_as_text(const std::vector<PartitionCompaction>& all) {
    std::string text;
    for (const PartitionCompaction& each : all) {
        if (!each.last.done) continue;
        text += formatted("partition {}: compacted up to offset {}, from {} to {}{}\n", each.partition.value,
                          each.last.up_to.value, human_bytes(each.bytes_before), human_bytes(each.last.bytes),
                          each.last.reason.empty() ? "" : "; " + printable(each.last.reason));
    }
    return text;
}

int report_compactions(const Context& context, const std::string& topic, const std::vector<PartitionCompaction>& all) {
    int exit_code =
        print(context.json ? compactions_as_json(topic, all) : compactions_as_text(all)) ? kDone : kLeftUndone;
    for (const PartitionCompaction& each : all) {
        if (each.last.done) continue;
        complain(formatted("partition {} is not compacted: {}", each.partition.value, each.last.reason));
        exit_code = kLeftUndone;
    }
    return exit_code;
}

int topic_compact(const Context& context, const CompactArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto fail = [&](const Status& status) {
        return report_failure(context, "compact topic " + arguments.topic, status, admin.last_node());
    };
    const auto topic = admin.describe_topic(arguments.topic);
    if (!topic.ok()) return fail(with_suggestion(admin, topic.status(), arguments.topic));
    const std::size_t count = topic->partitions.size();
    if (arguments.partition && *arguments.partition >= count)
        return fail(no_such_partition(*arguments.partition, count));
    std::vector<PartitionCompaction> all;
    for (std::uint32_t i = 0; i < count; ++i) {
        if (arguments.partition.value_or(i) == i) all.push_back({PartitionIndex{i}, topic->partitions[i].bytes});
    }
    ProgressBar bar("compacting", context.stderr_is_terminal);
    for (PartitionCompaction& each : all) {
        const Status status =
            await_compaction(context, admin, arguments.topic, each, [&] { bar.update(progress_of_compactions(all)); });
        if (status.ok()) continue;
        bar.clear();
        return fail(status);
    }
    bar.clear();
    return report_compactions(context, arguments.topic, all);
}

}  // namespace

void add_compact_command(CLI::App& topic, Context& context) {
    const auto arguments = std::make_shared<CompactArguments>();
    auto* compact = add(topic, "compact", "Remove the old values of a topic with cleanup=compact now, and wait for it",
                        "sedge topic compact settings",
                        "All in-sync replicas compact, without the rate limit. The disk space returns within seconds.");
    compact->add_option("name", arguments->topic, "The topic")->required();
    compact->add_option("-p,--partition", arguments->partition, "Only this partition (default: all)")
        ->transform(whole_number());
    run(compact, context, arguments, topic_compact);
}

}  // namespace sedge::cli
