#include "client/cli/commands/force_quorum_command.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "client/admin.h"
#include "client/cli/clocks.h"
#include "client/cli/commands.h"
#include "client/cli/output/json_output.h"
#include "client/cli/output/output.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"

namespace sedge::cli {
namespace {

constexpr std::uint64_t kElectionsWaitMs = 10'000;
constexpr std::chrono::milliseconds kElectionsPoll{100};
constexpr std::size_t kMaxListedRemains = 20;

std::size_t surviving_replicas(const PartitionInfo& partition, const ForceQuorumResponse& forced) {
    return static_cast<std::size_t>(std::ranges::count_if(
        partition.replicas, [&](const std::string& name) { return std::ranges::count(forced.fenced, name) == 0; }));
}

// Waits until every partition with a surviving replica has a leader, but not for ever.
Result<std::vector<TopicInfo>> topics_after_elections(Admin& admin, const ForceQuorumResponse& forced) {
    const auto awaits_leader = [&](const TopicInfo& topic) {
        return std::ranges::any_of(topic.partitions, [&](const PartitionInfo& each) {
            return !each.leader && surviving_replicas(each, forced) > 0;
        });
    };
    const std::uint64_t deadline_ms = monotonic_ms() + kElectionsWaitMs;
    for (;; std::this_thread::sleep_for(kElectionsPoll)) {
        auto topics = admin.list_topics();
        if (!topics.ok() || std::ranges::none_of(*topics, awaits_leader) || monotonic_ms() >= deadline_ms)
            return topics;
    }
}

std::size_t min_insync_of(Admin& admin, const std::string& topic) {
    const auto described = admin.describe_topic(topic);
    if (!described.ok()) return 1;
    const auto found =
        std::ranges::find_if(described->config, [](const auto& pair) { return pair.first == "min_insync"; });
    return found == described->config.end() ? 1 : std::stoul(found->second);
}

void add_remains(Admin& admin, const TopicInfo& topic, const ForceQuorumResponse& forced,
                 std::vector<HealthProblem>& remains) {
    std::size_t lost = 0, leaderless = 0, fewest = SIZE_MAX;
    for (const PartitionInfo& each : topic.partitions) {
        const std::size_t surviving = surviving_replicas(each, forced);
        if (surviving == 0) ++lost;
        if (surviving > 0 && !each.leader) ++leaderless;
        if (surviving > 0 && surviving < each.replicas.size()) fewest = std::min(fewest, surviving);
    }
    const auto share = [&](std::size_t count) {
        return formatted("{} of {}", count, counted(topic.partitions.size(), "partition"));
    };
    if (lost > 0) {
        remains.push_back({"no_replica", topic.name,
                           "no replica of " + share(lost) +
                               " has survived. To begin them again, empty: sedge node remove NAME --accept-loss"});
    }
    if (leaderless > 0) {
        remains.push_back({"no_leader", topic.name,
                           "no leader yet for " + share(leaderless) + ". If that lasts: sedge topic recover " +
                               topic.name + " --accept-loss"});
    }
    if (fewest != SIZE_MAX && min_insync_of(admin, topic.name) > fewest) {
        remains.push_back(
            {"min_insync", topic.name,
             formatted("too few replicas are left for acks=all. Add nodes, or: sedge topic alter {} min_insync={}",
                       topic.name, fewest)});
    }
}

std::string forced_quorum_text(const ForceQuorumResponse& forced, const std::vector<HealthProblem>& remains) {
    std::string text = "the mesh goes on; voters: " + printable(join(forced.voters)) + "\n";
    if (!forced.fenced.empty()) {
        text += "fenced: " + printable(join(forced.fenced)) +
                ". A fenced node that returns rejoins as a follower. To retire one: sedge node remove NAME\n"
                "If a topic has more replicas than nodes would remain, first join a node, or: sedge topic alter TOPIC "
                "replicas=N\n";
    }
    for (std::size_t i = 0; i < std::min(remains.size(), kMaxListedRemains); ++i) {
        text += "topic " + printable(remains[i].subject) + ": " + printable(remains[i].message) + "\n";
    }
    if (remains.size() > kMaxListedRemains) {
        text += formatted("and {} more; see `sedge cluster health`\n", remains.size() - kMaxListedRemains);
    }
    return text;
}

}  // namespace

int cluster_force_quorum(const Context& context, bool accepts_loss) {
    if (!accepts_loss) {
        std::fputs(
            "sedge: this gives up the records and changes that only the missing nodes have; if you mean it, add "
            "--accept-loss\n",
            stderr);
        return kUsage;
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto forced = admin.force_quorum();
    if (!forced.ok()) return report_failure(context, "force a quorum", forced.status(), admin.last_node());
    std::vector<HealthProblem> remains;
    if (const auto topics = topics_after_elections(admin, *forced); topics.ok()) {
        for (const TopicInfo& topic : *topics) add_remains(admin, topic, *forced, remains);
    } else {
        report_failure(context, "list the topics after forcing the quorum", topics.status(), admin.last_node());
    }
    return print(context.json ? json_of(*forced, remains) : forced_quorum_text(*forced, remains)) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
