#include "node/core/replication/leader/write_completion.h"

#include <algorithm>
#include <cassert>

#include "node/core/log/replica_log.h"

namespace sedge::node {

WriteCompletion::WriteCompletion(Catalogue& catalogue, AcceptorStore& acceptor, DiskHistory& disks,
                                 ReplicaManager& replicas, HighWatermarkListener& high_watermark)
    : catalogue_(catalogue), acceptor_(acceptor), disks_(disks), replicas_(replicas), high_watermark_(high_watermark) {}

void WriteCompletion::on_log_durable(Now now, const WrittenEnd& written) {
    Partition* partition = catalogue_.find(written.partition);
    if (partition == nullptr) return;
    if (written.life != partition->life) {
        // The records that a log had when it was adopted are committed once they are durable.
        const Offset adopted_end = partition->log == nullptr ? Offset{} : partition->log->stored_watermark;
        partition->high_watermark = std::max(partition->high_watermark, std::min(written.end, adopted_end));
        return;
    }
    if (partition->role != nullptr) return replicas_.on_log_durable(now, *partition, written);
    assert(written.end <= partition->end);
    partition->high_watermark = std::max(partition->high_watermark, written.end);
}

void WriteCompletion::on_milestone(Milestone milestone) {
    switch (milestone) {
        case Milestone::acceptor_stored: return acceptor_.on_stored();
        case Milestone::fencing_stored: return disks_.on_fencing_stored();
    }
}

void WriteCompletion::on_log_acknowledged(Now now, const PartitionId& partition) {
    if (Partition* found = catalogue_.find(partition)) high_watermark_.on_high_watermark(now, *found);
}

}  // namespace sedge::node
