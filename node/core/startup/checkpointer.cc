#include "node/core/startup/checkpointer.h"

#include <cstdint>
#include <utility>

#include "node/core/log/checkpoint.h"
#include "node/core/log/checkpoint_budget.h"
#include "node/core/log/replica_role.h"
#include "node/core/membership/member_codec.h"

namespace sedge::node {

Checkpointer::Checkpointer(const Catalogue& catalogue, WriteQueue& writes, AcceptorStore& acceptor,
                           MemberStore& members, RecordClock& clock, LogAppender& appender, DiskHistory& disks,
                           SentOffsets& sent)
    : catalogue_(catalogue),
      writes_(writes),
      acceptor_(acceptor),
      members_(members),
      clock_(clock),
      appender_(appender),
      disks_(disks),
      sent_(sent) {}

Buffer Checkpointer::encode_topics() const {
    const std::uint64_t max_aborted = checkpoint_budget::aborted_ranges(writes_.segment().size_bytes());
    return encode_checkpoint(catalogue_, max_aborted);
}

std::uint64_t Checkpointer::checkpoint_bytes() const {
    // For the marks of the peers' disks, and the entries that hold one number.
    constexpr std::uint64_t kMarkBytes = 48, kFixedBytes = life_limits::kMaxMarks * kMarkBytes + 4096;
    std::uint64_t bytes = journal_entry_bytes(encode_topics().size()) + acceptor_.checkpoint_bytes() + kFixedBytes +
                          journal_entry_bytes(encode_members(members_.stored()).size()) + sent_.checkpoint_bytes();
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            if (partition->compacted != nullptr) bytes += journal_entry_bytes(kMaxCompactedLogBytes);
        }
    }
    return bytes;
}

void Checkpointer::append_checkpoint(Now now, bool is_first) {
    writes_.append({EntryType::checkpoint, {}, {}, SharedBytes::take(encode_topics())});
    // The checkpoint entry holds only the topics. The entries behind it replace the rest of the earlier state.
    clock_.mark(now);
    acceptor_.append_checkpoint();
    members_.append_checkpoint();
    disks_.append_checkpoint();
    sent_.append_checkpoint();
    append_compacted_logs();
    if (!is_first) return;
    // The logs that this incarnation has made at startup become durable with this write.
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            if (partition->role != nullptr && !partition->role->is_epoch_durable())
                appender_.report_when_durable(*partition);
        }
    }
}

void Checkpointer::append_compacted_logs() {
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            if (partition->compacted == nullptr) continue;
            writes_.append({EntryType::compacted,
                            partition->id,
                            {},
                            SharedBytes::take(encode_compacted({*partition->compacted}))});
        }
    }
}

}  // namespace sedge::node
