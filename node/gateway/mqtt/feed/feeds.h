// The feeds of all topics of the rules, and the readers that get their live records. Pure.
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/feed/filter_index.h"
#include "node/gateway/mqtt/feed/topic_feed.h"
#include "node/gateway/mqtt/store/session_state.h"

namespace sedge::gateway::mqtt {

class MqttFeeds {
  public:
    MqttFeeds(EngineContext& context, MeshView& mesh) : context_(context), mesh_(mesh), cache_(context) {}

    FilterIndex& index() { return index_; }
    // nullptr if no rule names the topic.
    TopicFeed* find(std::string_view topic);
    // Adds those that may hold a message for the filter, unless the list has them.
    void add_feeds_of(std::string_view filter, std::vector<TopicFeed*>& list);

    void poll();
    void trim() { cache_.trim(); }

  private:
    void dispatch(TopicFeed& feed, std::uint32_t partition, const RecordChunk& chunk);

    EngineContext& context_;
    MeshView& mesh_;
    ChunkCache cache_;
    FilterIndex index_;
    std::map<std::string_view, TopicFeed> feeds_;
};

// Finds out where some topics end now.
class EndsQuery {
  public:
    EndsQuery(const std::vector<TopicFeed*>& feeds, TaskNumber waiter);

    bool is_done() const;
    // Whether every partition has responded. Requires is_done(), as do the following.
    bool is_complete() const;
    const std::vector<std::pair<TopicFeed*, std::shared_ptr<const FeedEnds>>>& ends() const { return ends_; }
    // Requires that the query has the feed. A partition that has not responded has offset 0.
    TopicOffsets offsets_of(const TopicFeed& feed) const;

  private:
    std::vector<std::pair<TopicFeed*, std::shared_ptr<const FeedEnds>>> ends_;
};

}  // namespace sedge::gateway::mqtt
