// Keeps a delayed batch of an aborted transaction out of its producer's next one.
//
// A producer that keeps its epoch numbers its batches across transactions. If it gives up on a batch and aborts,
// nothing in the batch says that it is late. After such an abort, a partition therefore takes only batches that were
// sent after the marker (sender_order.h). Nothing is stored: a marker that this node has not appended counts as an
// abort of now.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "node/core/log/partition.h"
#include "node/core/requests/sender_order.h"

namespace sedge::node {

class AbortFence {
  public:
    // Call it before this node appends a marker that keeps its producer's epoch, as the next batch of the partition.
    void before_marker(std::uint64_t now_ms, const Partition& partition, ProducerId producer, Marker marker);
    // transaction_pending if the batch may belong to an aborted transaction.
    Status admit(std::uint64_t now_ms, const RequestStamp& stamp, const Partition& partition, const BatchHeader& batch);

  private:
    static constexpr std::size_t kMaxEntries = 65'536;

    struct Entry {
        Offset marker_end;  // of the producer's newest marker; the entry is void if the log has another one
        SenderOrder since_abort;
    };

    Entry& entry_of(std::uint64_t now_ms, const Partition& partition, ProducerId producer);

    std::map<std::pair<PartitionId, ProducerId>, Entry> entries_;
};

}  // namespace sedge::node
