#include "node/core/log/compacted/compacted_copies.h"

namespace sedge::node {

LogCopy CompactedCopies::copy_of(const PartitionId& partition) const {
    const Partition* found = catalogue_.find(partition);
    if (found == nullptr || found->compacted == nullptr) return {};
    return {found->compacted->copy, found->compacted->copy_end};
}

void add_compacted_copies(const Catalogue& catalogue, std::vector<ReleaseRecords>& live) {
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            const CompactedLog* log = partition->compacted.get();
            if (log == nullptr || !log->has_copy()) continue;
            live.push_back({partition->id, log->copy_end});
            live.push_back({{log->copy, partition->id.partition}, partition->start});
        }
    }
}

}  // namespace sedge::node
