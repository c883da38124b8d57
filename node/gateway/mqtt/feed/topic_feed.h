// Reads one topic of the rules for all subscribers of the node. Pure.
//
// While the topic has readers, one long poll for each partition follows its end. Readers that are behind share the
// chunks that they ask for. Nothing is queued for a reader: the log is its queue.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/mesh_view.h"
#include "node/gateway/mqtt/feed/chunk_cache.h"

namespace sedge::gateway::mqtt {

// The stable ends of a topic's partitions, as of some time after they were requested.
struct FeedEnds {
    bool is_done = false;
    std::uint64_t tag = 0;
    std::uint64_t done_wall_ms = 0;
    std::vector<std::optional<std::uint64_t>> offsets{};  // nothing for a partition that did not respond in time

    bool is_complete() const {
        return !offsets.empty() && std::ranges::all_of(offsets, [](const auto& each) { return each.has_value(); });
    }
};

class TopicFeed {
  public:
    using OnLive = std::function<void(TopicFeed&, std::uint32_t partition, const RecordChunk&)>;

    TopicFeed(EngineContext& context, MeshView& mesh, MappedTopic& topic, ChunkCache& cache, OnLive on_live);

    const std::string& name() const { return topic_.name(); }
    // Whether the topic is known, which all that follows requires, except request_ends(). A task may wait() for it.
    bool need();
    std::uint64_t tag() const { return tag_; }
    std::uint32_t partitions() const { return static_cast<std::uint32_t>(partitions_.size()); }
    // Rises when the topic is recreated, or a log loses records that were read.
    std::uint32_t generation() const { return generation_; }

    // Wakes `waiter` when they are done, which takes at most a few seconds. Concurrent callers share the requests.
    std::shared_ptr<const FeedEnds> request_ends(TaskNumber waiter);

    // The first reader says where the live reading of each partition starts.
    void add_reader(const std::vector<std::uint64_t>& starts);
    void remove_reader();
    // OnLive gets the records from here on.
    std::uint64_t live_position(std::uint32_t partition) const { return partitions_[partition].live_position; }
    // The chunk with that offset. Returns nullptr if it must be loaded, and wakes `waiter` when it is.
    const RecordChunk* chunk_at(std::uint32_t partition, std::uint64_t offset, TaskNumber waiter);

    // Whether the log has turned out to end before an offset that chunk_at() was asked for.
    bool has_lost(std::uint32_t partition, std::uint64_t offset) const;

    void poll();

  private:
    struct Partition {
        Partition(RequestChannel& channel, std::uint32_t number, ChunkCache::LogNumber cached_as)
            : index(number), log(cached_as), live_call(channel), load_call(channel), end_call(channel) {}

        std::uint32_t index;
        ChunkCache::LogNumber log;
        std::uint64_t live_position = 0;
        std::uint64_t lost_from = UINT64_MAX;
        bool is_beyond_end = false;
        bool loads_lowest = false;
        std::uint64_t last_loaded = 0;
        std::set<std::pair<std::uint64_t, TaskNumber>> wanted;
        RequestChannel::Call live_call;
        RequestChannel::Call load_call;
        RequestChannel::Call end_call;
        Retry live_retry;
        Retry load_retry;
        Retry end_retry;
    };
    struct EndsRound {
        std::shared_ptr<FeedEnds> ends = std::make_shared<FeedEnds>();
        std::vector<TaskNumber> waiters;
        std::uint64_t deadline_ms = 0;
    };

    void fit_layout();
    void poll_live(Partition& partition);
    void on_live_end(Partition& partition, const Reply& reply);
    void poll_load(Partition& partition);
    void on_loaded(Partition& partition, std::uint64_t from, const Reply& reply);
    Result<RecordChunk> decode(const Partition& partition, std::uint64_t from, const Reply& reply);
    void wake_wanted(Partition& partition, std::uint64_t from, std::uint64_t to);
    void poll_ends();
    void request_end(Partition& partition);
    void on_failure(Retry& retry, const Status& status);

    EngineContext& context_;
    MeshView& mesh_;
    MappedTopic& topic_;
    ChunkCache& cache_;
    const OnLive on_live_;
    std::uint64_t tag_ = 0;
    std::uint32_t generation_ = 0;
    std::deque<Partition> partitions_;
    std::size_t readers_ = 0;
    std::optional<EndsRound> running_ends_;
    std::optional<EndsRound> next_ends_;
};

}  // namespace sedge::gateway::mqtt
