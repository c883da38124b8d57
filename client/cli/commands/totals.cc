#include "client/cli/commands/totals.h"

#include <algorithm>
#include <map>
#include <string>

namespace sedge::cli {
namespace {

using TopicsByName = std::map<std::string, Result<TopicInfo>>;

// Only its leader knows how far a partition reaches.
std::optional<std::uint64_t> bytes_of(const TopicInfo& topic) {
    std::uint64_t bytes = 0;
    for (const PartitionInfo& partition : topic.partitions) {
        if (!partition.leader) return std::nullopt;
        bytes += partition.bytes;
    }
    return bytes;
}

std::optional<std::uint64_t> lag_of(const DescribeGroupResponse& group, const TopicsByName& topics) {
    std::uint64_t lag = 0;
    for (const CommittedOffset& committed : group.offsets) {
        const Result<TopicInfo>& topic = topics.at(committed.topic);
        if (!topic.ok() && topic.status().code != ErrorCode::unknown_topic) return std::nullopt;
        if (!topic.ok() || committed.partition.value >= topic->partitions.size()) continue;  // deleted
        const PartitionInfo& partition = topic->partitions[committed.partition.value];
        if (!partition.leader) return std::nullopt;
        const Offset end = partition.stable_end.value_or(partition.high_watermark);
        lag += end - std::min(end, committed.offset);
    }
    return lag;
}

}  // namespace

Totals topic_bytes(Admin& admin, const std::vector<TopicInfo>& topics) {
    std::vector<std::string> names(topics.size());
    std::ranges::transform(topics, names.begin(), &TopicInfo::name);
    Totals totals;
    for (const auto& topic : admin.describe_topics(names))
        totals.push_back(topic.ok() ? bytes_of(*topic) : std::nullopt);
    return totals;
}

Totals group_lags(Admin& admin, const std::vector<GroupSummary>& groups) {
    std::vector<std::string> names(groups.size());
    std::ranges::transform(groups, names.begin(), &GroupSummary::group);
    const auto described = admin.describe_groups(names);

    names.clear();
    for (const auto& group : described)
        if (group.ok())
            for (const CommittedOffset& committed : group->offsets) names.push_back(committed.topic);
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    auto descriptions = admin.describe_topics(names);
    TopicsByName topics;
    for (std::size_t i = 0; i < names.size(); ++i) topics.emplace(names[i], std::move(descriptions[i]));

    Totals totals;
    for (const auto& group : described) totals.push_back(group.ok() ? lag_of(*group, topics) : std::nullopt);
    return totals;
}

}  // namespace sedge::cli
