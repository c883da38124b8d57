// Runs one pass against the disk, in small steps: reads the log, writes the copy, and switches the partition to it.
//
// On a full disk the pass switches the part that it has written, and waits until that has freed space for more.
//
// Invariants: the partition changes only at a switch, and only to batches that the journal has stored. A pass that ends
// without any switch releases its copy. At most one read and one write are under way.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/cluster/cluster.h"
#include "node/core/compaction/compaction_rules.h"
#include "node/core/log/log_appender.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/transactions/committed_reads.h"
#include "node/core/replication/replica_listeners.h"

namespace sedge::node {

class PassRunner final : private ReadOwner {
  public:
    enum class Outcome : std::uint8_t {
        switched,
        obsolete,  // the log was replaced, deleted or purged meanwhile
        lacks_space,
        failed,
    };
    struct Report {
        PartitionId partition{};
        Outcome outcome = Outcome::switched;
        std::string reason{};
        std::uint64_t written_bytes = 0;
        std::uint64_t freed_bytes = 0;
        std::uint64_t removed_records = 0;
        std::uint64_t given_up_offsets = 0;  // damaged, in a log without replicas
    };
    struct Counters {
        std::uint64_t read_bytes = 0, written_bytes = 0;
    };

    PassRunner(const BrokerOptions& options, Catalogue& catalogue, DiskReads& disk, WriteQueue& writes,
               LogAppender& appender, DamageListener& damage);

    // Requires that no pass runs.
    void begin(const Topic& topic, const Partition& partition, const Backlog& backlog);
    // False while the pass waits for the disk.
    bool can_step() const;
    // Returns the bytes that count against the rate, before compression.
    std::uint64_t step(Now now, const AgeClocks& clocks);
    // Has a value once, after the step that ended the pass.
    std::optional<Report> take_report() { return std::exchange(report_, std::nullopt); }

    bool is_running() const { return run_.has_value(); }
    // True if the last step could not do its work, so that the next one should wait a moment.
    bool is_paused() const { return run_ && run_->setbacks > 0; }
    // The partition whose pass has waited for space for at least this long.
    std::optional<PartitionId> waits_for_space(Now now, std::uint64_t time_ms) const;
    // The stored bytes that the running pass has read, if it works on this partition.
    std::uint64_t bytes_read_of(const PartitionId& partition) const;
    const Counters& counters() const { return counters_; }

  private:
    struct Run {
        PartitionId partition;
        LogId log;
        std::uint16_t life = 0;
        std::vector<ReplicaLog::Lost> lost;
        TopicId copy;
        bool has_expired = false;  // there are tombstones to remove, so the pass is of use without dirty records
        CompactionPass pass;
        std::uint64_t read_id = 0;
        Offset read_from{};
        Offset readable_end{};
        std::optional<ReadResult> arrived{};
        std::deque<SharedBytes> input{};
        std::uint64_t written_in = 0;  // WriteQueue::batch_number()
        std::uint32_t setbacks = 0;    // in a row
        std::uint64_t read_bytes = 0, written_bytes = 0, given_up_offsets = 0;
        std::uint64_t freed_bytes = 0;
        PassResult written{};   // the part of the copy that the journal has
        PassResult switched{};  // the part that the log uses already
        std::optional<std::uint64_t> lacks_space_since_ms{};
    };

    // Null if the pass has become obsolete.
    Partition* partition_of_run();
    bool has_output_to_write() const;
    void start_read(const Partition& partition);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    // These return false if they have ended the pass, or if it must pause.
    bool accept_read(const Partition& partition, ReadResult result);
    bool process_input(std::uint64_t& bytes);
    bool write_output(Now now, Partition& partition);
    bool pause_or_end(const Status& status);
    void on_refused(Now now, Partition& partition, const Status& status);
    Status ensure_capacity_for_switch(Now now);
    void store_switch(Partition& partition, const CompactedEntry& entry);
    void switch_to_copy(Now now, Partition& partition, const AgeClocks& clocks);
    void end(Outcome outcome, std::string reason = {});

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    CommittedReads reads_;
    WriteQueue& writes_;
    LogAppender& appender_;
    DamageListener& damage_;
    Random random_;
    std::optional<Run> run_;
    std::optional<Report> report_;
    Counters counters_;
};

}  // namespace sedge::node
