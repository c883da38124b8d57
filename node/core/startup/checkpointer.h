// Appends the node's whole state at the beginning of each segment. JournalReplay reads it back.
#pragma once

#include "node/core/cluster/acceptor_store.h"
#include "node/core/cluster/member_store.h"
#include "node/core/log/log_appender.h"
#include "node/core/log/retention/sent_offsets.h"
#include "node/core/startup/disk_history.h"

namespace sedge::node {

class Checkpointer final : public CheckpointSource {
  public:
    Checkpointer(const Catalogue& catalogue, WriteQueue& writes, AcceptorStore& acceptor, MemberStore& members,
                 RecordClock& clock, LogAppender& appender, DiskHistory& disks, SentOffsets& sent);

    void append_checkpoint(Now now, bool is_first) override;
    std::uint64_t checkpoint_bytes() const override;

  private:
    Buffer encode_topics() const;
    void append_compacted_logs();

    const Catalogue& catalogue_;
    WriteQueue& writes_;
    AcceptorStore& acceptor_;
    MemberStore& members_;
    RecordClock& clock_;
    LogAppender& appender_;
    DiskHistory& disks_;
    SentOffsets& sent_;
};

}  // namespace sedge::node
