// How far a reader has come in a backup's records. A restore gives them new epochs, so no reader could tell afterwards.
#pragma once

#include <algorithm>

#include "client/cli/backup/manifest.h"

namespace sedge::cli::backup {

// Below `position.next` if the log has lost its end since, and records of a higher epoch have taken those offsets.
inline Offset read_offset_in(const PartitionCopy& copy, ReadPosition position) {
    if (position.last_epoch == Epoch{} || position.last_epoch >= copy.last_epoch || copy.past_epochs.empty())
        return position.next;
    Offset end = copy.past_epochs.front().end;
    for (const EpochEnd& each : copy.past_epochs) {
        if (each.epoch <= position.last_epoch) end = each.end;
    }
    return std::min(position.next, end);
}

}  // namespace sedge::cli::backup
