// What nodes ask each other before a partition goes on without any log that was in sync (docs/design/replication.md): who has how much of it?
#pragma once

#include <optional>
#include <vector>

#include "node/core/log/partition_register.h"
#include "node/core/log/replica_log.h"
#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge::node {

// The answer to "what do you have of this partition?"
struct LogState {
    PartitionId partition;
    LogId log;
    Epoch last_epoch;   // of its newest batch
    Offset end;
    Offset remembered;  // the highest end of any log of the partition that the node has heard of, its own included
    bool is_damaged = false;  // committed records may be missing from it
    std::vector<ReplicaLog::Lost> damage{};  // of a leader: what it cannot read, and no living replica has
    bool operator==(const LogState&) const = default;
};

void encode_log_question(const PartitionId& partition, Buffer& out);
void encode_log_state(const LogState& state, Buffer& out);
// nullopt if the bytes are none.
std::optional<PartitionId> decode_log_question(ByteView bytes);
std::optional<LogState> decode_log_state(ByteView bytes);

}  // namespace sedge::node
