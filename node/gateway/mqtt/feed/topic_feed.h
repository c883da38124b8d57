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

#include "node/gateway/mqtt/base/log_history.h"
#include "node/gateway/mqtt/base/mesh_view.h"
#include "node/gateway/mqtt/base/record_names.h"
#include "node/gateway/mqtt/feed/chunk_cache.h"
#include "node/gateway/mqtt/feed/ends_finder.h"
#include "node/gateway/mqtt/store/log_tail.h"

namespace sedge::gateway::mqtt {

class TopicFeed {
  public:
    using OnLive = std::function<void(TopicFeed&, PartitionIndex partition, const RecordChunk&)>;

    // `on_rewound`: a log has lost records that were read. Each reader must fit its cursors before further ones come.
    TopicFeed(EngineContext& context, MeshView& mesh, RecordNames& names, LogTail& sessions, MappedTopic& topic,
              ChunkCache& cache, OnLive on_live, std::function<void()> on_rewound);

    const std::string& name() const { return topic_.name(); }
    SyncPolicy sync_policy() const { return topic_.sync_policy(); }
    bool is_deleted() const { return topic_.seen_id_tag() == 0U; }
    // Whether the topic is known, which all that follows requires, except request_ends(). A task may wait() for it.
    bool need();
    std::uint64_t tag() const { return tag_; }
    // Also from before a restore has filled the topic; but not an ancestor's.
    bool is_own_tag(std::uint64_t tag) const { return tag == tag_ || tag == id_tag_; }
    std::uint32_t partitions() const { return static_cast<std::uint32_t>(partitions_.size()); }
    // Whether a stored cursor names partitions, or a restore, that this node has not heard of yet. A task may wait().
    bool awaits_partitions(std::uint64_t tag, std::size_t count) { return topic_.awaits_partitions(tag, count); }
    // Whether the seam names partitions that this node has yet to hear of. Waiting tasks are woken when it has.
    bool lacks_partitions_of(const Routes::StoredSeam& seam);
    // Rises when the topic is recreated, or a log loses records that were read.
    std::uint32_t generation() const { return generation_; }

    // Wakes `waiter` when they are done, which takes at most a few seconds. Concurrent callers share the requests.
    std::shared_ptr<const FeedEnds> request_ends(TaskNumber waiter, Isolation isolation);
    // The highest offset that the list's entries for this topic stand for; nothing if it has none.
    std::optional<Offset> offset_in(const std::vector<TopicOffsets>& list, PartitionIndex partition) const;
    // Where the records begin that no restore has brought.
    Offset own_start(PartitionIndex partition) const { return restored_end(ancestors_, partition); }
    // Where the seam crosses a partition. If the log has lost the records up to there: where it ends, or where the
    // records begin that have replaced them.
    Offset end_at(const Routes::StoredSeam& seam, PartitionIndex partition) const;
    // Whether the record that lay there in the topic with this tag is this topic's too.
    bool still_has(std::uint64_t tag, PartitionIndex partition, Offset offset) const;

    // A stored session passes over a message that the site's former disk had pulled, and may not have delivered.
    void report_withheld();
    // A reader was behind, at these offsets, in the topic that this one has replaced.
    void report_deleted_backlog(const ByPartition<Offset>& cursors);
    // A session that was away comes back with these cursors.
    void on_resumed_at(const std::vector<TopicOffsets>& cursors, bool is_share);
    // The first reader says where the live reading of each partition starts.
    void add_reader(const TopicOffsets& starts);
    void remove_reader();
    // OnLive gets the records from here on.
    Offset live_position(PartitionIndex partition) const { return partitions_[partition].live_position; }
    // For a partition that does not respond now: where it ends when the live reading next hears from it.
    std::uint32_t request_live_end(PartitionIndex partition);
    std::optional<Offset> live_end(PartitionIndex partition, std::uint32_t ticket) const;
    // No record below live_position() has a higher leader epoch; 0: not known.
    Epoch epoch(PartitionIndex partition) const { return partitions_[partition].epoch; }
    // See LogHistory::check().
    std::shared_ptr<const HistoryCheck> check_history(PartitionIndex partition, Offset offset, Epoch epoch,
                                                      TaskNumber waiter) {
        return partitions_[partition].history.check(offset, epoch, waiter);
    }
    // The chunk with that offset. Returns nullptr if it must be loaded, and wakes `waiter` when it is.
    const RecordChunk* chunk_at(PartitionIndex partition, Offset offset, TaskNumber waiter);

    // Whether the log has turned out to end before an offset that chunk_at() was asked for.
    bool has_lost(PartitionIndex partition, Offset offset) const;

    void poll();

  private:
    // A chunk that waits until the node knows what its records mean.
    struct Held {
        RecordChunk chunk;
        std::optional<LogTail::SyncTicket> sync{};
        std::uint32_t lookup = 0;
        bool needs_lookup = false;
    };
    // Whether the log still reaches the seams that the routes had at this version.
    struct SeamCheck {
        Offset end{};
        std::uint64_t routes_version = 0;
        std::shared_ptr<const HistoryCheck> history;
    };
    struct Partition {
        Partition(EngineContext& context, MappedTopic& topic, PartitionIndex number, ChunkCache::LogNumber cached_as)
            : index(number),
              log(cached_as),
              history(context, topic, number),
              live(context.channel),
              load(context.channel),
              end_call(context.channel) {}

        PartitionIndex index;
        ChunkCache::LogNumber log;
        Offset start{};  // of the log, as last heard
        Offset live_position{};
        std::optional<Offset> lost_from{};
        Offset doubted{};  // a load of this offset found nothing
        std::shared_ptr<const HistoryCheck> load_check{};
        Epoch epoch{};
        std::uint32_t wanted_end = 0, found_end = 0;  // tickets
        Offset live_end{};
        LogHistory history;
        bool loads_lowest = false;
        Offset last_loaded{};
        std::uint64_t next_load_ms = 0;
        std::uint64_t arrivals_at_load = 0;
        std::set<std::pair<Offset, TaskNumber>> wanted;
        PartitionFetcher live;  // it stands behind live_chunk
        PartitionFetcher load;
        RequestChannel::Call end_call;
        std::uint32_t waited_ms = 0;  // by the last fetch, if it found nothing
        std::unique_ptr<Held> live_chunk;
        std::unique_ptr<Held> loaded_chunk;
        std::map<Epoch, Offset> epoch_starts;  // the lowest offset that each epoch was read at
        // The log ended here after the routes had reached that version.
        Offset known_end{};
        std::uint64_t known_end_version = 0;
        std::optional<SeamCheck> seam_check;
    };

    void fit_layout();
    void poll_live(Partition& partition);
    void find_live_end(Partition& partition);
    void on_live_fetched(Partition& partition, FetchEvent& event);
    void check_seams(Partition& partition, Offset claimed_end);
    void on_seams_checked(Partition& partition, const SeamCheck& check);
    void on_rewound(Partition& partition, const FetchEvent& event);
    void poll_load(Partition& partition);
    void on_loaded(Partition& partition, FetchEvent& event);
    bool has_failed(PartitionFetcher& fetcher, const FetchEvent& event);
    static void start_live(Partition& partition, Offset offset, Epoch epoch);
    bool may_follow_unknown_seam(const RecordChunk& chunk) const;
    std::unique_ptr<Held> hold(RecordChunk chunk);
    bool may_release(Held& held);
    static void note_epochs(Partition& partition, const RecordChunk& chunk);
    RecordChunk release(Partition& partition, std::unique_ptr<Held> held);
    void release_chunks(Partition& partition);
    void wake_wanted(Partition& partition, Offset from, Offset to);
    void on_failure(Retry& retry, const Status& status);

    EngineContext& context_;
    MeshView& mesh_;
    RecordNames& names_;
    LogTail& sessions_;
    MappedTopic& topic_;
    ChunkCache& cache_;
    const OnLive on_live_;
    const std::function<void()> on_rewound_;
    std::uint64_t tag_ = 0, id_tag_ = 0;
    TopicAncestors ancestors_;
    ByPartition<Offset> former_ends_;  // of the topic that this one has replaced
    bool has_synced_ = false;          // with the sessions' log, since the live reading began
    std::uint32_t generation_ = 0;
    ByPartition<Partition, std::deque<Partition>> partitions_;
    std::size_t readers_ = 0;
    std::uint64_t arrivals_ = 0;                           // of readers
    std::set<std::pair<PartitionIndex, Offset>> resumed_;  // the partitions and offsets at which clients have returned
    EndsFinder stable_ends_;
    EndsFinder all_ends_;
};

}  // namespace sedge::gateway::mqtt
