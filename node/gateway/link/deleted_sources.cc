#include "node/gateway/link/deleted_sources.h"

#include <algorithm>

namespace sedge::gateway::link {
namespace {

constexpr std::size_t kMaxDeletedTopics = 1'000;
constexpr std::uint64_t kReportDeletedForMs = 3'600'000;

}  // namespace

// The two figures may count the same records, since a copy forgets its end when the topic seems shorter.
std::uint64_t DeletedSources::Deleted::unsent_records() const {
    if (is_unseen) return 1;
    std::uint64_t records = 0;
    for (std::size_t i = 0; i < last_ends.size(); ++i)
        records += last_ends[i] - std::min(last_ends[i], i < seen_ends.size() ? seen_ends[i] : Offset{});
    return name.empty() ? 0 : std::max(records, lag_records);
}

// At the limit a topic gives way that has lost nothing.
DeletedSources::Deleted* DeletedSources::find(const TopicId& id, bool may_add) {
    if (const auto known = std::ranges::find(deleted_, id, &Deleted::id); known != deleted_.end()) return &*known;
    if (!may_add) return nullptr;
    if (deleted_.size() >= kMaxDeletedTopics) {
        const auto whole = std::ranges::find(deleted_, 0U, &Deleted::unsent_records);
        if (whole == deleted_.end()) return nullptr;
        deleted_.erase(whole);
    }
    return &deleted_.emplace_back(Deleted{id});
}

void DeletedSources::add(std::uint64_t now_ms, const TopicCopy& topic, bool is_unwatched) {
    Deleted* deleted = find(topic.pair().source_id, true);
    if (deleted == nullptr) return;
    deleted->name = topic.pair().source;
    deleted->at_ms = now_ms;
    deleted->lag_records = std::max<std::uint64_t>(topic.unsent_records(), is_unwatched ? 1 : 0);
    for (const auto& copy : topic.partitions()) deleted->seen_ends.push_back(copy->end());
}

void DeletedSources::add_unseen(std::uint64_t now_ms, const TopicId& id, const std::string& name) {
    Deleted* deleted = find(id, true);
    if (deleted == nullptr || !deleted->name.empty()) return;
    deleted->name = name;
    deleted->at_ms = now_ms;
    deleted->is_unseen = true;
}

void DeletedSources::on_last_end(const PartitionId& partition, Offset end, bool is_copied) {
    const std::size_t index = partition.partition.value;
    Deleted* deleted = index < limits::kMaxLinkPartitions ? find(partition.topic, is_copied) : nullptr;
    if (deleted == nullptr) return;
    deleted->last_ends.resize(std::max(deleted->last_ends.size(), index + 1));
    deleted->last_ends[index] = std::max(deleted->last_ends[index], end);
}

void DeletedSources::review(std::uint64_t now_ms, const std::vector<ListedTopic>& listed) {
    std::erase_if(deleted_, [&](const Deleted& each) {
        if (each.name.empty()) return false;
        const auto found = std::ranges::lower_bound(listed, each.name, {}, &ListedTopic::name);
        return (found != listed.end() && found->id == each.id) || now_ms >= each.at_ms + kReportDeletedForMs;
    });
}

void DeletedSources::add_to(LinkStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const {
    for (const Deleted& deleted : deleted_) {
        const std::uint64_t records = deleted.unsent_records();
        if (records == 0) continue;
        const auto is_it = [&](const LinkTopicStatus& each) {
            return each.topic == deleted.name && each.is_pull == route_.is_pull();
        };
        auto topic = std::ranges::find_if(status.topics, is_it);
        if (topic == status.topics.end())
            topic = status.topics.insert(topic, {deleted.name, route_.target_of(deleted.name), route_.is_pull()});
        topic->gaps = {topic->gaps.records + records,
                       std::max(topic->gaps.last_ms, wall_ms - std::min(wall_ms, now_ms - deleted.at_ms))};
    }
}

}  // namespace sedge::gateway::link
