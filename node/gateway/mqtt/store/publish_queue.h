// Stores the publishes that need no transaction. Those of all connections share a batch for each partition. Pure.
//
// A partition has one batch in flight, with acks=all. It is resent with the same sequence number until its outcome is
// known, so retries neither reorder nor duplicate records. The next batch grows meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/mesh_view.h"

namespace sedge::gateway::mqtt {

// Of one batch.
struct PublishOutcome {
    bool is_done = false;
    Reason reason = Reason::success;
};
using OutcomeRef = std::shared_ptr<const PublishOutcome>;

class PartitionQueue {
  public:
    PartitionQueue(EngineContext& context, MappedTopic& topic, std::uint32_t partition);

    // A task may wait() for it.
    bool has_capacity() const;
    // Copies the record, and wakes `waiter` at the outcome. The record is sent only when `after` is done, if it is
    // given; those of all calls must come from one queue.
    const OutcomeRef& add(const RecordView& record, TaskNumber waiter, const OutcomeRef& after);
    bool empty() const { return batches_.empty(); }
    void poll();

  private:
    struct Batch {
        BatchBuilder builder;
        Buffer bytes;  // once it takes no more records
        std::size_t size_bytes = 0;
        std::uint32_t records = 0;
        std::shared_ptr<PublishOutcome> outcome = std::make_shared<PublishOutcome>();
        OutcomeRef shared_outcome = outcome;
        OutcomeRef after;
        std::vector<TaskNumber> waiters;
    };

    void on_reply(const Reply& reply);
    void finish(Reason reason);
    void restart_sequence();

    EngineContext& context_;
    MappedTopic& topic_;
    const PartitionIndex partition_;
    const ProducerId producer_;
    std::uint32_t epoch_ = 0;
    std::uint32_t sequence_ = 0;
    std::list<Batch> batches_;
    std::size_t queued_bytes_ = 0;
    RequestChannel::Call call_;
    Retry retry_;
};

class PublishQueues {
  public:
    explicit PublishQueues(EngineContext& context) : context_(context) {}

    // Requires topic.is_known().
    PartitionQueue& queue_for(MappedTopic& topic, const RecordView& record);
    bool empty() const;
    void poll();

  private:
    EngineContext& context_;
    std::map<std::pair<std::string_view, std::uint32_t>, PartitionQueue> queues_;
};

}  // namespace sedge::gateway::mqtt
