#include "node/core/requests/produce/abort_fence.h"

namespace sedge::node {

AbortFence::Entry& AbortFence::entry_of(std::uint64_t now_ms, const Partition& partition, ProducerId producer) {
    const std::pair key{partition.id, producer};
    if (entries_.size() >= kMaxEntries && !entries_.contains(key)) entries_.clear();
    const ProducerTable::Producer* known = partition.producers.find(producer);
    const Offset marker_end = known == nullptr || known->marker_number == 0 ? Offset{} : known->marker_end;
    Entry& entry = entries_.try_emplace(key, Entry{{}, SenderOrder()}).first->second;
    if (entry.marker_end != marker_end) entry = {marker_end, SenderOrder(marker_end == Offset{} ? 0 : now_ms)};
    return entry;
}

void AbortFence::before_marker(std::uint64_t now_ms, const Partition& partition, ProducerId producer, Marker marker) {
    Entry& entry = entry_of(now_ms, partition, producer);
    entry.marker_end = partition.end + 1;
    if (marker == Marker::abort) entry.since_abort = SenderOrder(now_ms);
}

Status AbortFence::admit(std::uint64_t now_ms, const RequestStamp& stamp, const Partition& partition,
                         const BatchHeader& batch) {
    if (!stamp.is_ordered() || !batch.is_transactional) return {};
    const ProducerTable::Producer* known = partition.producers.find(batch.producer_id);
    if (known == nullptr || known->epoch != batch.producer_epoch || known->marker_number == 0) return {};
    if (entry_of(now_ms, partition, batch.producer_id).since_abort.admits(now_ms, stamp)) return {};
    return {ErrorCode::transaction_pending, "the batch may belong to an aborted transaction; send it again"};
}

}  // namespace sedge::node
