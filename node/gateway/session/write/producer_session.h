// An idempotent producer for one topic, with a PartitionWriter for each partition. Pure.
//
// A produce request names its topic but not the topic's id. A topic that was recreated rejects every sequence number
// but 0, so a batch with sequence 0 is sent only directly after a lookup has confirmed the id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "node/gateway/session/memory_share.h"
#include "node/gateway/session/topic_lookup.h"
#include "node/gateway/session/write/linger_round.h"
#include "node/gateway/session/write/partition_writer.h"

namespace sedge::gateway {

class ProducerSession {
  public:
    struct Options {
        std::string topic;
        ProducerId producer_id;  // random, and not 0
        std::size_t max_queued_bytes = 4U << 20;
        MemoryShare* memory = nullptr;  // while that is short, the queue takes less
    };
    struct Counters {
        std::uint64_t queued_records = 0;
        std::uint64_t stored_records = 0;
        std::uint64_t oversized_records = 0;  // dropped
        std::string last_oversize_cause;
        std::uint64_t keyless_records = 0;  // dropped, because the topic is compacted
    };

    struct Place {
        PartitionIndex partition;
        Offset offset;
    };
    // The record is stored at this place, or will never be stored.
    using OnOutcome = std::function<void(std::uint64_t tag, const Status&, Place)>;

    ProducerSession(RequestChannel& channel, Options options, OnOutcome on_outcome);

    // False until the topic has been found, and while the queue is full.
    bool has_capacity() const { return has_settings_ && queued_bytes_ < limit_bytes_; }
    // Copies the record. A key selects the partition as in libsedge. If the topic names its writers, the record gets
    // the header of `writer`, or the node's if that is empty. OnOutcome gets a `tag` that is not 0, perhaps within this
    // call; all records have one, or none has. Requires has_capacity().
    void add(RecordView& record, std::string_view writer, std::uint64_t tag);
    // Keeps to the topic's `linger` in the next poll(). Without it, that sends all records.
    void let_linger(std::uint64_t now_ms, std::uint64_t wall_ms);
    // Takes no record before it has looked the topic up again.
    void check_settings();
    // Sends what is due. Call it after add() and after responses; returns when to call it at the latest.
    std::uint64_t poll(std::uint64_t now_ms);

    const Counters& counters() const { return counters_; }
    // The oldest request that is failing or has no response yet.
    TopicId topic_id() const { return layout_.id; }
    std::optional<Stall> stall() const;

  private:
    struct Tagged {
        std::uint64_t tag = 0;
        bool has_key = false;
    };
    struct Partition : PartitionWriter {
        using PartitionWriter::PartitionWriter;
        std::uint64_t sent_ms = 0;
        LingerRound::Number round = 0;  // of its open batch
        std::deque<Tagged> tags;        // of the queued records
    };

    bool has_batch_in_flight() const;
    void enqueue(const RecordView& record, std::uint64_t tag);
    void advance_keyless_partition();
    void on_layout(std::uint64_t now_ms, const TopicLayout& layout);
    std::uint64_t send_due_batches(std::uint64_t now_ms, bool is_topic_confirmed);
    void send(std::uint64_t now_ms, Partition& partition);
    void on_outcome(Partition& partition, const WriteOutcome& outcome);
    void report(Partition& partition, const WriteOutcome& outcome);
    void count_oversized(std::string cause);

    RequestChannel& channel_;
    const Options options_;
    const OnOutcome on_outcome_;
    TopicLookup lookup_;
    TopicLayout layout_;
    LingerRound linger_;
    std::size_t added_bytes_ = 0;  // since the last poll()
    bool may_linger_ = false;
    std::uint64_t layout_ms_ = 0;
    std::deque<Partition> partitions_;
    std::size_t keyless_partition_ = 0;
    std::size_t queued_bytes_ = 0;
    MemoryAccount memory_{options_.memory};
    std::size_t limit_bytes_ = memory_.limit_bytes(options_.max_queued_bytes);  // as of the last poll()
    std::uint32_t last_epoch_ = 0;
    std::uint64_t next_send_ms_ = kNeverMs;
    bool has_settings_ = false;
    bool is_awaiting_responses_ = false;  // the topic was recreated while batches were in flight
    Counters counters_;
};

}  // namespace sedge::gateway
