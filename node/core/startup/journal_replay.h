// Restores the node's state before it starts: one checkpoint, then the entries behind it in their original order. The
// four restore calls implement those of Broker.
//
// Entries that a damaged disk has lost show as gaps. Gaps are counted and reported in the node's health, and never keep
// the node from starting with the rest.
#pragma once

#include <cstdint>

#include "node/core/cluster/acceptor_store.h"
#include "node/core/cluster/member_store.h"
#include "node/core/log/log_appender.h"
#include "node/core/log/retention/sent_offsets.h"
#include "node/core/startup/disk_history.h"

namespace sedge::node {

class JournalReplay {
  public:
    JournalReplay(const BrokerOptions& options, Catalogue& catalogue, const Cluster& cluster, AcceptorStore& acceptor,
                  MemberStore& members, RecordClock& clock, LogAppender& appender, DiskHistory& disks,
                  SentOffsets& sent);

    Status restore_checkpoint(ByteView checkpoint);
    Status restore_entry(const JournalEntry& entry, ByteView payload);
    void restore_lost(const PartitionId& id, Offset end);
    void restore_unknown_loss();

    std::uint64_t gaps() const { return gaps_; }

  private:
    Status restore_batch(const JournalEntry& entry, ByteView payload);
    Status restore_topic_created(ByteView payload);
    Status restore_topic_altered(const JournalEntry& entry, ByteView payload);
    Status restore_topic_deleted(const JournalEntry& entry);
    Status restore_log_start(const JournalEntry& entry);
    Status restore_compacted(const JournalEntry& entry, ByteView payload);
    Status restore_cursor(const JournalEntry& entry, ByteView payload);
    Status restore_log_adopted(const JournalEntry& entry, ByteView payload);
    Status restore_replica_entry(const JournalEntry& entry, ByteView payload);
    Status restore_running_time(ByteView payload);
    void restore_lost_topic(TopicId id);
    // Counts a gap and returns success.
    Status skip_gap();

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    const Cluster& cluster_;
    AcceptorStore& acceptor_;
    MemberStore& members_;
    RecordClock& clock_;
    LogAppender& appender_;
    DiskHistory& disks_;
    SentOffsets& sent_;
    std::uint64_t gaps_ = 0;
};

}  // namespace sedge::node
