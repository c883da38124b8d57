// An idempotent producer for one topic, with a PartitionWriter for each partition. Pure.
//
// A produce request names its topic but not the topic's id. A topic that was recreated rejects every sequence number
// but 0, so a batch with sequence 0 is sent only directly after a lookup has confirmed the id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "node/gateway/session/partition_writer.h"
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
    struct Partition : PartitionWriter {
        using PartitionWriter::PartitionWriter;
        std::uint64_t sent_ms = 0;
    };

    bool has_batch_in_flight() const;
    void enqueue(const RecordView& record);
    void advance_keyless_partition();
    void on_layout(std::uint64_t now_ms, const TopicLayout& layout);
    std::uint64_t send_due_batches(std::uint64_t now_ms, bool is_topic_confirmed);
    void send(std::uint64_t now_ms, Partition& partition);
    void on_outcome(const WriteOutcome& outcome);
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
