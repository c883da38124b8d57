// Holds a leader's responses until what they claim is true. Only this class changes the four queues of HeldResponses:
//  - acks=all waits until the high watermark has passed the records;
//  - acks=leader waits until the records are durable here and the lease confirms that this node led after the request,
//    because a node that had been replaced by then must not claim to have stored anything;
//  - an error that blames the client (a skipped sequence, an offset out of range) waits for a round that began after
//    the request, because a replaced leader would be wrong about it;
//  - a request for the end of the log waits for the lease or for such a round, because a replaced leader's end is old.
//
// Each queue keeps the order of the requests. No response waits longer than Cluster::request_timeout_ms().
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "node/core/peer/responder.h"
#include "node/core/replication/leader/leader_lease.h"
#include "schema/request.h"

namespace sedge::node {

class DelayedResponses {
  public:
    DelayedResponses(const BrokerOptions& options, const Catalogue& catalogue, const Cluster& cluster,
                     Responder& responder, PartitionProposer& proposer, LeaderLease& lease,
                     const ReplicaListeners& listeners, ReplicaCounters& counters);

    static bool is_full(const LeaderRole& leader);
    // See ReplicaManager::acknowledge(), reject_as_leader() and read_as_leader().
    void acknowledge(Now now, Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Acks acks,
                     Offset end, const ProduceResponse& response, bool may_merge);
    void reject(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Status status,
                std::optional<Offset> next_offset);
    void read(Now now, Partition& partition, HeldRead request);

    // Sends the responses that the high watermark has passed.
    void release_committed(Partition& partition);
    // Sends the responses that waited for the lease or for the leader's own disk.
    void release_confirmed(Now now, Partition& partition);
    // Rejects the overdue responses, and seeks proof of the leadership for those that have waited a while.
    void review(Now now, Partition& partition);
    // This node leads no more. The waiting records may be stored or not.
    void reject_all(Partition& partition);

  private:
    void enqueue(std::deque<HeldAnswer>& queue, HeldAnswer delayed);
    void release_errors(LeaderRole& leader);
    void release_reads(Now now, LeaderRole& leader);
    void expire(Now now, LeaderRole& leader);
    std::uint64_t longest_wait_for_proof_ms(Now now, const Partition& partition) const;
    void reject_unconfirmed(const HeldAnswer& delayed, const char* message);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    Responder& responder_;
    PartitionProposer& proposer_;
    LeaderLease& lease_;
    const ReplicaListeners& listeners_;
    ReplicaCounters& counters_;
};

}  // namespace sedge::node
