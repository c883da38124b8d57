// Reads assigned partitions of one topic within a memory limit, and tracks which records were acknowledged. Pure.
//
// Invariants:
//  - The records of a partition are handed out in order, and none is left out without a discontinuity being counted.
//  - Every record below a partition's acknowledged position was acknowledged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/session/memory_share.h"
#include "node/gateway/session/read/partition_fetcher.h"
#include "node/gateway/session/topic_lookup.h"
#include "schema/record_batch.h"
#include "schema/record_origin.h"

namespace sedge::gateway {

enum class StartAt : std::uint8_t { beginning, end };

// Identifies a record that was handed out.
struct RecordTicket {
    PartitionIndex partition;
    Offset offset;
    std::uint64_t generation = 0;  // changes when the partition is assigned or rewound
};

struct ConsumedRecord {
    RecordTicket ticket;
    RecordView record;
    bool is_repeated = false;
};

class ConsumerSession {
  public:
    struct Options {
        std::string topic;
        // Where a partition without a position starts. A topic or a partition that is created while the session runs
        // is always read from its beginning. The end is that of the session's first poll, also if no node led then.
        StartAt start = StartAt::end;
        std::size_t max_buffered_bytes = 4U << 20;
        RecordFilter filter{};
        bool wants_repeated = false;  // the records that a former disk has had; see BatchExtension
        // While that is short, the session reads less ahead. With `takes_turns`, it also waits for a large batch, and
        // gives up the batches that its owner does not read.
        MemoryShare* memory = nullptr;
        bool takes_turns = true;
    };
    struct Counters {
        std::uint64_t discontinuities = 0;  // times that records were skipped, or a log had changed
        std::string last_discontinuity;
        std::uint64_t rewinds = 0;  // times that a log had lost records that were handed out
    };
    struct Progress {
        ReadPosition acknowledged;
        std::size_t unacknowledged_records = 0;
    };
    // Called when the topic is found, grows or is recreated. After a recreation no partition is assigned.
    using OnTopic = std::function<void(const TopicLayout&)>;

    ConsumerSession(RequestChannel& channel, Options options, OnTopic on_topic);

    // Ignores a partition that is assigned already, or that the topic does not have.
    void assign(PartitionIndex index, std::optional<ReadPosition> position);
    // Stops fetching and handing out the partition's records. Acknowledgements still count.
    void pause(PartitionIndex index);
    void unassign(PartitionIndex index);
    std::vector<PartitionIndex> assignment() const;
    // Without assigned partitions the session takes some seconds to notice that the topic was recreated.
    void refresh_topic() { lookup_.refresh(); }
    bool is_refreshing_topic() const { return lookup_.is_refreshing(); }

    // nullptr if no record is buffered. The record is valid until the next call of any non-const method.
    const ConsumedRecord* next();
    // Of the record that next() has just returned, if it is a copy.
    std::optional<RecordOrigin> origin() const;
    // Whether each partition has been fetched to its end at the time of some call.
    bool has_reached_ends();
    // As if this record and the later ones of its paused partition had not been handed out. None may be acknowledged.
    void give_back_from(const RecordTicket& ticket);
    // In any order. Every record that was handed out needs it, because the session keeps its ticket until then.
    void acknowledge(const RecordTicket& ticket);
    // False if the record was acknowledged, or its partition has been unassigned or rewound since.
    bool awaits_acknowledgement(const RecordTicket& ticket) const;
    // nullopt if the partition is not assigned, or its start is not known yet.
    std::optional<Progress> progress(PartitionIndex index) const;
    // Where the partition's log began at its last fetch; 0 if it is not being fetched.
    Offset log_start(PartitionIndex index) const;

    // Sends the fetches that are due. Call it after the methods above and after responses; returns when to call it at
    // the latest.
    std::uint64_t poll(std::uint64_t now_ms);
    // The part of poll() that gives up unread batches while others wait for memory.
    std::uint64_t make_way(std::uint64_t now_ms);

    // Changes when a partition's position is set, is rewound, or passes offsets that hold no record.
    std::uint64_t generation() const { return last_generation_ + passed_holes_; }
    // Changes when a partition's position is set or rewound, or the partition is paused or unassigned.
    std::uint64_t assignment_version() const { return last_generation_; }
    const Counters& counters() const { return counters_; }
    // The oldest request that is failing.
    std::optional<Stall> stall() const;

  private:
    struct Reading {
        explicit Reading(RequestChannel& channel) : fetcher(channel), start_call(channel) {}

        PartitionFetcher fetcher;
        RequestChannel::Call start_call;
        Offset log_start;
        bool is_caught_up = false;  // by the last response; the next fetch is then a long poll
        std::optional<std::uint64_t> awaits_memory_since_ms;  // its next batch is large

        bool is_pending() const { return fetcher.is_pending() || start_call.is_pending(); }
    };
    struct Partition {
        std::optional<Reading> reading;  // empty while paused
        std::uint64_t generation = 0;
        std::optional<ReadPosition> handed_out;  // empty until the start is known
        std::map<Offset, Epoch> unacknowledged;  // with the epoch of the preceding record
        bool has_reached_end = false;
    };
    struct BufferedBatch {
        RecordTicket first;  // the records before it are skipped
        FetchedBatch batch;
    };

    void find_start(std::uint64_t now_ms, PartitionIndex index, Reading& reading);
    void fetch(PartitionIndex index, Reading& reading, std::uint32_t max_bytes, std::uint32_t max_wait_ms);
    void on_fetched(PartitionIndex index, Reading& reading, FetchEvent& event);
    void on_position(PartitionIndex index, ReadPosition position);
    void on_discontinuity(std::string cause);

    bool is_current(const RecordTicket& ticket) const;
    void on_layout(const TopicLayout& layout);
    std::uint64_t send_due_fetches(std::uint64_t now_ms);
    bool has_memory_for(Reading& reading, const std::vector<FetchedBatch>& batches);
    void set_buffered(std::size_t bytes) { memory_.set_used(buffered_bytes_ = bytes); }
    bool read_from_front(Partition& partition);
    void pop_front();

    RequestChannel& channel_;
    const Options options_;
    const OnTopic on_topic_;
    TopicLookup lookup_;
    TopicLayout layout_;
    std::uint32_t older_partitions_ = 0;  // this many existed before the session
    std::map<PartitionIndex, Partition> partitions_;
    std::uint64_t last_generation_ = 0;
    std::uint64_t passed_holes_ = 0;
    PartitionIndex last_fetched_;
    std::uint64_t next_fetch_ms_ = kNeverMs, first_poll_ms_ = kNeverMs, last_poll_ms_ = 0;
    MemoryAccount memory_{options_.memory};
    std::optional<std::uint64_t> unread_since_ms_;  // next() was not called since
    bool has_made_way_ = false;                     // then it fetches only after the next call of next()
    std::deque<BufferedBatch> buffered_;
    std::size_t buffered_bytes_ = 0;
    std::optional<RecordCursor> reader_;  // of the first buffered batch
    Buffer decompressed_;
    ConsumedRecord current_;
    Counters counters_;
};

}  // namespace sedge::gateway
