// Compares what a reader knows of a log with the log (PROTOCOL.md, "A log that has changed").
#pragma once

#include <optional>
#include <vector>

#include "node/core/log/partition.h"
#include "schema/request.h"

namespace sedge::node {

bool names_other_topic(const std::optional<KnownLog>& known, const Partition& partition);
// If not, the response has no `epochs`, and the reader compares the batches itself.
bool can_check(const std::optional<KnownLog>& known, const Partition& partition);
// Where the reader must go on; nullopt if the log continues what it knows.
std::optional<Offset> rewound_position(const std::optional<KnownLog>& known, const Partition& partition);
// The epochs that a reader at `offset` should know from now on; empty if it knows enough.
std::vector<EpochEnd> epochs_to_tell(const KnownLog& known, Offset offset, const Partition& partition);

Status log_changed(Offset position, Offset next);

}  // namespace sedge::node
