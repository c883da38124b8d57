// Bugs that the Kafka simulator must find. Each switches one fence off, by changing what the core is told.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "node/gateway/session/request_channel.h"

namespace sedge::sim {

enum class KafkaBug : std::uint8_t {
    none,
    endless_deadline,      // a target takes a forwarded request after its client was told to retry
    unordered_commits,     // the coordinator applies an OffsetCommit that a later one has superseded
    unordered_ends,        // the same for EndTxn
    unordered_offsets,     // the same for TxnOffsetCommit
    unordered_batches,     // a partition takes a batch of an aborted transaction
    trust_arrival,         // the gateway takes a request for as young as its arrival
    unconverted_stamps,    // a forwarded stamp stays in the clock of the forwarding node
    kept_epoch,            // EndTxn 5 does not raise the epoch
    unordered_heartbeats,  // the coordinator applies a superseded ConsumerGroupHeartbeat
    epoch_as_report,       // a consumer that repeats its epoch counts as having given its partitions up
};

struct KafkaBugName {
    KafkaBug bug;
    std::string_view name;
};
std::span<const KafkaBugName> kafka_bugs();

// A gateway's request to its node.
void plant_in_stamp(KafkaBug bug, std::uint64_t now_ms, gateway::EncodedRequest& request);
// The first frame of a message between nodes. `ahead_ms`: the sender's monotonic clock, less the receiver's.
void plant_in_forward(KafkaBug bug, std::int64_t ahead_ms, Buffer& frame);

}  // namespace sedge::sim
