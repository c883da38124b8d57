#include "node/core/health/topic_metrics.h"

#include <algorithm>
#include <map>

namespace sedge::node {
namespace {

struct TopicSeries {
    std::string_view group, topic;
    std::uint64_t value = 0;
};

void add_highest_series(const char* name, const char* help, std::vector<TopicSeries> all, std::vector<Metric>& out) {
    const std::size_t omitted = all.size() - std::min(all.size(), kMaxSeries);
    if (omitted > 0) std::ranges::stable_sort(all, std::greater<>(), &TopicSeries::value);
    all.resize(all.size() - omitted);
    for (const TopicSeries& each : all) {
        Metric& metric = out.emplace_back(Metric{name, help, false, {}, static_cast<double>(each.value)});
        if (!each.group.empty()) metric.labels.emplace_back("group", each.group);
        metric.labels.emplace_back("topic", each.topic);
    }
    out.push_back({"sedge_omitted_series",
                   "Series with the lowest values that a metric leaves out at its limit",
                   false,
                   {{"metric", name}},
                   static_cast<double>(omitted)});
}

}  // namespace

void add_topic_bytes(const Catalogue& catalogue, std::vector<Metric>& out) {
    std::vector<TopicSeries> all;
    for (const auto& [name, topic] : catalogue.topics()) {
        TopicSeries& series = all.emplace_back(TopicSeries{{}, name, 0});
        for (const auto& partition : topic->partitions) series.value += partition->retention.bytes();
    }
    add_highest_series("sedge_topic_bytes", "Bytes of the topic's records on this node", std::move(all), out);
}

void add_group_lag(const Catalogue& catalogue, const ConsumerGroups& groups, const LogEnds& ends,
                   std::vector<Metric>& out) {
    std::vector<TopicSeries> all;
    for (const auto& [name, group] : groups) {
        std::map<std::string_view, std::optional<std::uint64_t>> lag_by_topic;
        for (const auto& [id, position] : group.committed) {
            const Topic* topic = catalogue.find(id.topic);
            if (topic == nullptr || id.partition.value >= topic->partitions.size()) continue;
            auto& lag = lag_by_topic.try_emplace(topic->description.name, 0).first->second;
            const auto end = ends.find(*topic, *topic->partitions[id.partition.value]);
            if (!end) lag.reset();
            if (end && lag)
                *lag += end->high_watermark - std::min(std::max(position.next, end->start), end->high_watermark);
        }
        for (const auto& [topic, lag] : lag_by_topic)
            if (lag) all.push_back({name, topic, *lag});
    }
    add_highest_series("sedge_group_lag", "Records behind the group's committed offsets, on the group coordinator",
                       std::move(all), out);
}

}  // namespace sedge::node
