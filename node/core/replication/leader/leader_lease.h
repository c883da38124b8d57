// Proves that this node still leads a partition (docs/design/replication.md). A leader that was paused or partitioned
// does not know that another node has taken over.
//
// A round is a number that goes to the followers with each chunk and returns with their progress. It encodes the time
// at which it began. A follower that returns a round promises not to take over for a while. The leader has a lease
// while every log of the ISR has returned a round that began within the lease time, which is shorter than the promise.
// Without a lease, a round that began after the request must return. If a replica is silent, the voters stand in for
// it: a successful change or read of the partition's register proves that this node led when the proposal began. After
// a pause of this node only newer rounds count, because by then a leader without the waiting records may have taken
// over.
#pragma once

#include <cstdint>

#include "node/core/replication/role_timer.h"
#include "node/core/replication/stream/replica_stream.h"

namespace sedge::node {

class LeaderLease {
  public:
    LeaderLease(const BrokerOptions& options, const RoleTimer& timer, ReplicaStream& stream)
        : options_(options), timer_(timer), stream_(stream) {}

    // The newest round at whose beginning this node certainly led.
    std::uint64_t proven_round(const LeaderRole& leader) const;
    // The newest round whose records may be acknowledged. UINT64_MAX while the leader has a lease.
    std::uint64_t confirmed_round(Now now, const LeaderRole& leader) const;
    // Begins a round, unless one has just begun.
    void renew(Now now, Partition& partition);
    // Begins a round in any case, and returns it.
    std::uint64_t begin_round(Partition& partition);
    // A proposal has found or chosen `value`. False if that does not prove this node's leadership.
    bool on_register_read(ReplicaRole& role, const PartitionRegister& value) const;

  private:
    std::uint64_t returned_round(const LeaderRole& leader) const;
    bool has_lease(Now now, const LeaderRole& leader) const;

    const BrokerOptions& options_;
    const RoleTimer& timer_;
    ReplicaStream& stream_;
};

}  // namespace sedge::node
