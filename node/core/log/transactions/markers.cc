#include "node/core/log/transactions/markers.h"

#include <cassert>
#include <utility>

#include "schema/batch/batch_assembly.h"

namespace sedge::node {

bool is_new_marker(const Partition& partition, const TransactionEnd& end) {
    const OpenTransaction* open = partition.open_transaction(end.producer, end.epoch);
    if (end.if_ends_at && (open == nullptr || open->end != *end.if_ends_at)) return false;
    if (end.keeps_epoch && end.number == 0) return open != nullptr;
    const ProducerTable::Producer* producer = partition.producers.find(end.producer);
    if (producer == nullptr || producer->epoch < end.epoch) return true;
    if (producer->epoch > end.epoch) {
        // A producer that keeps its epoch gets the next one only after its commit markers are stored.
        return open != nullptr && !(end.keeps_epoch && end.marker == Marker::commit);
    }
    if (producer->ended_by != Marker::none) return open != nullptr;
    return !end.keeps_epoch || end.number > producer->marker_number;
}

Result<Offset> append_marker(Now now, LogAppender& appender, Topic& topic, Partition& partition,
                             const TransactionEnd& end) {
    assert(end.producer != ProducerId{} && end.marker != Marker::none && end.number < kSequenceModulus);
    if (!is_new_marker(partition, end)) return partition.end;
    BatchHeader header;
    header.count = 1;
    header.producer_id = end.producer;
    header.producer_epoch = end.epoch;
    header.base_sequence = end.keeps_epoch ? end.number : 0;
    header.marker = end.marker;
    header.is_transactional = true;
    header.keeps_epoch = end.keeps_epoch;
    // A full disk opens no further transactions, so the markers that readers wait for are few.
    const bool frees_readers = partition.open_transaction(end.producer, end.epoch) != nullptr;
    const auto appended = appender.append_own_batch(now, topic, partition, assemble_batch(header, {}, {}),
                                                    frees_readers ? RoomFor::upkeep : RoomFor::sharing);
    if (!appended.ok()) return appended.status();
    return appended->end_offset();
}

}  // namespace sedge::node
