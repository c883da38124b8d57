// An idempotent producer for one topic. It never gives up on a record that the topic can hold. Pure.
//
// Invariants:
//  - A record stays queued until the partition has acknowledged it with acks=all, or has rejected it as too large.
//  - A partition has one batch in flight, which is resent with the same sequence number until its outcome is known.
//    Retries therefore neither reorder nor duplicate records. The next batch grows meanwhile, so no linger is needed.
//  - A produce request names its topic but not the topic's id. A topic that was recreated rejects every sequence
//    number but 0, so a batch with sequence 0 is sent only directly after a lookup has confirmed the id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "node/gateway/session/batch_queue.h"
#include "node/gateway/session/topic_lookup.h"

namespace sedge::gateway {

class ProducerSession {
  public:
    struct Options {
        std::string topic;
        ProducerId producer_id;  // random, and not 0
        std::size_t max_queued_bytes = 4U << 20;
    };
    struct Counters {
        std::uint64_t queued_records = 0;
        std::uint64_t stored_records = 0;
        std::uint64_t oversized_records = 0;  // dropped
        std::string last_oversize_cause;
        std::uint64_t keyless_records = 0;  // dropped, because the topic is compacted
    };

    ProducerSession(RequestChannel& channel, Options options);

    // False until the topic has been found, and while the queue is full.
    bool has_capacity() const { return !partitions_.empty() && queued_bytes_ < options_.max_queued_bytes; }
    // Copies the record. A key selects the partition as in libsedge. Requires has_capacity().
    void add(const RecordView& record);
    // Sends what is due. Call it after add() and after responses; returns when to call it at the latest.
    std::uint64_t poll(std::uint64_t now_ms);

    const Counters& counters() const { return counters_; }
    // The oldest request that is failing or has no response yet.
    std::optional<Stall> stall() const;

  private:
    struct Partition {
        Partition(RequestChannel& channel, PartitionIndex number, ProducerId producer, std::uint32_t first_epoch)
            : index(number), queue(producer), call(channel), epoch(first_epoch) {}

        PartitionIndex index;
        BatchQueue queue;
        RequestChannel::Call call;
        Retry retry;
        std::uint32_t epoch;
        std::uint32_t sequence = 0;  // of the oldest batch
        std::uint64_t sent_ms = 0;
        bool may_be_stored = false;  // an attempt to store the oldest batch had an unknown outcome
    };

    bool has_batch_in_flight() const;
    void enqueue(const RecordView& record);
    void advance_keyless_partition();
    void on_layout(std::uint64_t now_ms, const TopicLayout& layout);
    std::uint64_t send_due_batches(std::uint64_t now_ms, bool is_topic_confirmed);
    void send(std::uint64_t now_ms, Partition& partition);
    void on_reply(Partition& partition, const Reply& reply);
    void on_failure(std::uint64_t now_ms, Partition& partition, const Status& status);
    void on_too_large(Partition& partition, const Status& status);
    // False if the oldest batch has no record without a key.
    bool drop_keyless(Partition& partition);
    void restart_sequence(Partition& partition);
    void count_oversized(std::string cause);

    RequestChannel& channel_;
    const Options options_;
    TopicLookup lookup_;
    TopicLayout layout_;
    std::uint64_t layout_ms_ = 0;
    std::deque<Partition> partitions_;
    std::size_t keyless_partition_ = 0;
    std::size_t queued_bytes_ = 0;
    std::uint32_t last_epoch_ = 0;
    std::uint64_t next_send_ms_ = kNeverMs;
    bool is_awaiting_responses_ = false;  // the topic was recreated while batches were in flight
    Counters counters_;
};

}  // namespace sedge::gateway
