#include "node/core/replication/write_completion.h"

#include <algorithm>
#include <cassert>

namespace sedge::node {

WriteCompletion::WriteCompletion(Catalogue& catalogue, AcceptorStore& acceptor, DiskHistory& disks,
                                 ReplicaManager& replicas, HighWatermarkListener& high_watermark)
    : catalogue_(catalogue), acceptor_(acceptor), disks_(disks), replicas_(replicas), high_watermark_(high_watermark) {}

void WriteCompletion::on_log_durable(Now now, const WrittenEnd& written) {
    Partition* partition = catalogue_.find(written.partition);
    if (partition == nullptr) return;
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
