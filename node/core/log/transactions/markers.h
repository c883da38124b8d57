// Ends a transaction in a log that this node leads. Markers are retried and may come late, so each is checked against
// what the log knows of its producer.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/log/log_appender.h"

namespace sedge::node {

struct TransactionEnd {
    ProducerId producer{};
    std::uint32_t epoch = 0;
    Marker marker = Marker::abort;
    // False: the log takes no further batch of this epoch.
    bool keeps_epoch = false;
    // With keeps_epoch: counts the epoch's transactions from 1, below 2^31. 0 ends whichever is open, and counts none.
    std::uint32_t number = 0;
    // If given, the marker applies only to an open transaction that still has this OpenTransaction::end.
    std::optional<Offset> if_ends_at{};
};

// False if the log has this marker or a later one already, or if the marker does not apply.
bool is_new_marker(const Partition& partition, const TransactionEnd& end);

// Appends the marker if it is new; a full disk's reserve is open to it. Returns the offset that the high watermark must
// reach before the transaction counts as ended. Requires that ReplicaManager::admit() has accepted Acks::all.
Result<Offset> append_marker(Now now, LogAppender& appender, Topic& topic, Partition& partition,
                             const TransactionEnd& end);

}  // namespace sedge::node
