// Stores the publishes that need no transaction. Those of all connections share a batch for each partition. Pure.
//
// While a queue is stuck, for example on a node that is cut off, a client may move to another node, repeat its
// unacknowledged publishes there and go on. The old copies must not follow its newer messages, least of all as retained
// ones. A stuck queue therefore catches up with the sessions' log before it sends, and leaves those records out. Where
// that would store others twice, or the queue moves, it marks them with kLateHeader instead.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/store/log_tail.h"
#include "node/gateway/session/partition_writer.h"

namespace sedge::gateway::mqtt {

// Of one batch.
struct PublishOutcome {
    bool is_done = false;
    Reason reason = Reason::success;
    std::vector<std::uint32_t> rejected{};  // the positions of the records that the topic does not take, sorted
};
using OutcomeRef = std::shared_ptr<const PublishOutcome>;

// Of one record.
struct PublishTicket {
    OutcomeRef batch{};
    std::uint32_t position = 0;

    // Requires batch->is_done.
    Reason reason() const {
        return std::ranges::binary_search(batch->rejected, position) ? Reason::quota_exceeded : batch->reason;
    }
};

// Gets the records of a queue that is down.
using OnStranded = std::function<void(const RecordView&)>;

class PartitionQueue {
  public:
    PartitionQueue(EngineContext& context, LogTail& sessions, MappedTopic& topic, std::uint32_t partition,
                   const OnStranded& on_stranded);

    // A task may wait() for it.
    bool has_capacity() const;
    // Copies the record, and wakes `waiter` at the outcome. The record is sent only when `after` is done, if it is
    // given; those of all calls must come from one queue.
    PublishTicket add(const RecordView& record, TaskNumber waiter, const OutcomeRef& after);
    // For kNumberHeader. They count up from a random number.
    std::uint64_t take_number();
    std::uint32_t partition() const { return writer_.partition().value; }
    bool empty() const { return batches_.empty(); }
    std::uint64_t oldest_batch_ms() const { return batches_.empty() ? kNeverMs : batches_.front().begun_ms; }
    // The disk is full, or nothing has been stored for kOutageMs. OnStranded has got the records that were queued then.
    bool is_down() const { return is_down_; }
    // Another node has taken the task's session.
    void on_ousted(TaskNumber task);
    void poll();

  private:
    // A task's consecutive records that have no outcome yet.
    struct Run {
        TaskNumber waiter = 0;
        std::uint32_t position = 0, records = 0;
        bool is_marked = false;
    };
    struct Batch {
        BatchBuilder builder;  // empty once the writer has the records
        std::size_t size_bytes = 0;
        std::shared_ptr<PublishOutcome> outcome = std::make_shared<PublishOutcome>();
        OutcomeRef after;
        std::vector<Run> runs;
        std::uint64_t begun_ms = 0;
        std::uint32_t stranded = 0;               // its first records, which OnStranded must not get any more
        std::optional<std::uint64_t> relayed_at;  // the position in the sessions' log, until its records are marked
        bool was_sent = false;
    };

    bool is_stuck(std::uint64_t since_ms) const;
    bool knows_sessions();
    void leave_out_ousted();
    void mark_relayed();
    void watch_for_outage();
    void on_outcome(const WriteOutcome& outcome);
    void finish(Reason reason);

    EngineContext& context_;
    LogTail& sessions_;
    MappedTopic& topic_;
    PartitionWriter writer_;
    std::list<Batch> batches_;
    std::size_t queued_bytes_ = 0;
    const OnStranded& on_stranded_;
    std::map<TaskNumber, std::uint64_t> ousted_;  // until so many batches are finished
    std::uint64_t finished_ = 0, finished_ms_ = 0;
    bool is_down_ = false, is_disk_full_ = false;
    std::optional<LogTail::SyncTicket> sync_;
    std::uint64_t synced_ms_ = 0;
    std::uint64_t last_number_ = 0;
};

class PublishQueues {
  public:
    PublishQueues(EngineContext& context, LogTail& sessions, OnStranded on_stranded)
        : context_(context), sessions_(sessions), on_stranded_(std::move(on_stranded)) {}

    // Requires topic.is_known().
    PartitionQueue& queue_for(MappedTopic& topic, const RecordView& record);
    bool empty() const;
    bool is_any_down() const;
    // When it was begun; kNeverMs if there is none.
    std::uint64_t oldest_batch_ms() const;
    void on_ousted(TaskNumber task);
    void poll();

  private:
    EngineContext& context_;
    LogTail& sessions_;
    const OnStranded on_stranded_;
    std::map<std::pair<std::string_view, std::uint32_t>, PartitionQueue> queues_;
};

}  // namespace sedge::gateway::mqtt
