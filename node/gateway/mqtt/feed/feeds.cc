#include "node/gateway/mqtt/feed/feeds.h"

#include <algorithm>
#include <cassert>

#include "node/gateway/mqtt/feed/feed_reader.h"

namespace sedge::gateway::mqtt {
namespace {

TopicOffsets as_offsets(const TopicFeed& feed, const FeedEnds& ends) {
    TopicOffsets result{feed.name()};
    result.tag = ends.tag;
    result.epochs = ends.epochs;
    for (const auto& offset : ends.offsets) result.offsets.push_back(offset.value_or(Offset{}));
    return result;
}

}  // namespace

TopicFeed* MqttFeeds::find(std::string_view topic) {
    MappedTopic* mapped = mesh_.find(topic);
    if (mapped == nullptr) return nullptr;
    const auto on_live = [this](TopicFeed& feed, PartitionIndex partition, const RecordChunk& chunk) {
        dispatch(feed, partition, chunk);
    };
    const auto on_rewound = [this] { index_.for_each_reader([](FeedReader& reader) { reader.fit_cursors(); }); };
    return &feeds_.try_emplace(mapped->name(), context_, mesh_, names_, sessions_, *mapped, cache_, on_live, on_rewound)
                .first->second;
}

void MqttFeeds::add_feeds_of(std::string_view filter, std::vector<TopicFeed*>& list) {
    for (const MappedTopic* topic : mesh_.topics_of_filter(filter)) {
        TopicFeed* feed = find(topic->name());
        if (std::ranges::count(list, feed) == 0) list.push_back(feed);
    }
}

bool MqttFeeds::has_read_seams(std::optional<LogTail::SyncTicket>& sync) {
    if (mesh_.is_only_member() || !sessions_.is_loaded()) return true;
    if (!sync) sync = sessions_.request_sync();
    return sessions_.is_synced(*sync);
}

bool MqttFeeds::seems_missing(std::string_view topic) {
    const MappedTopic* mapped = mesh_.find(topic);
    return mapped != nullptr && mapped->seen_id_tag() == 0U && mesh_.routes().indexed_other_rules().names(topic);
}

void MqttFeeds::dispatch(TopicFeed& feed, PartitionIndex partition, const RecordChunk& chunk) {
    for (const ChunkRecord& record : chunk.records()) {
        for (const auto& [task, reader] : index_.find(record.message.topic)) reader->on_live(feed, partition, record);
    }
    for (const TaskNumber task : std::exchange(awaiting_progress_, {})) context_.tasks.wake(task);
}

std::vector<TopicFeed*> MqttFeeds::existing() {
    std::vector<TopicFeed*> list;
    for (const MappedTopic* topic : mesh_.existing_topics()) list.push_back(find(topic->name()));
    return list;
}

void MqttFeeds::on_requeued(const MqttMessage& message) {
    if (message.number == 0) return;
    for (const auto& [task, reader] : index_.find(message.topic)) reader->target().on_requeued(message);
}

void MqttFeeds::poll() {
    seams_known_from_ = knows_seams() ? std::min(seams_known_from_, routes().version()) : UINT64_MAX;
    for (auto& [name, feed] : feeds_) feed.poll();
}

EndsQuery::EndsQuery(const std::vector<TopicFeed*>& feeds, TaskNumber waiter, Isolation isolation) {
    for (TopicFeed* feed : feeds) ends_.emplace_back(feed, feed->request_ends(waiter, isolation));
}

bool EndsQuery::is_done() const {
    return std::ranges::all_of(ends_, [](const auto& each) { return each.second->is_done; });
}

bool EndsQuery::is_complete() const {
    return std::ranges::all_of(ends_, [](const auto& each) { return each.second->is_complete(); });
}

bool EndsQuery::is_missing(const TopicFeed& feed, PartitionIndex partition) const {
    return std::ranges::any_of(ends_, [&](const auto& each) {
        return each.first == &feed && each.second->offsets.has(partition) && !each.second->offsets[partition];
    });
}

std::vector<TopicOffsets> EndsQuery::partial_offsets() const {
    std::vector<TopicOffsets> result;
    result.reserve(ends_.size());
    for (const auto& [feed, found] : ends_) result.push_back(as_offsets(*feed, *found));
    return result;
}

std::vector<TopicOffsets> EndsQuery::offsets() const {
    assert(is_complete());
    return partial_offsets();
}

TopicOffsets EndsQuery::offsets_of(const TopicFeed& feed) const {
    assert(is_complete());
    const auto found = std::ranges::find(ends_, &feed, [](const auto& each) { return each.first; });
    return found == ends_.end() ? TopicOffsets{feed.name()} : as_offsets(feed, *found->second);
}

}  // namespace sedge::gateway::mqtt
