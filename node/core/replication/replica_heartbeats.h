// Heartbeats from leaders to followers, at a cost that does not grow with the number of idle partitions.
//
// A leader sends each follower an empty chunk twice a second, so that the follower learns the offsets and notices lost
// records. Once an in-sync follower holds the whole log and has confirmed a chunk with the present offsets, the
// partition is *quiet* for that follower and the chunks stop. Any change of the offsets or the ISR resumes them.
//
// One `replica_heartbeat` a second then stands for all quiet partitions of a pair of nodes. It carries a SetDigest of
// (partition, epoch, follower's log) for every partition in which the sender leads and the receiver is in sync. A
// receiver with the same digest counts it as a message for each of these partitions. Otherwise it responds with
// `heartbeat_mismatch`, and the leader sends one more chunk for each quiet partition. A partition that the leader no
// longer serves thus stays silent, and its follower asks to follow again.
//
// Heartbeats never extend a lease or move a high watermark.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "node/core/base/set_digest.h"
#include "node/core/cluster/cluster.h"
#include "node/core/log/catalogue.h"
#include "node/core/replication/stream/replica_stream.h"

namespace sedge::node {

class ReplicaHeartbeats {
  public:
    ReplicaHeartbeats(const BrokerOptions& options, Catalogue& catalogue, const Cluster& cluster, PeerSender& peers,
                      ReplicaStream& stream)
        : options_(options), catalogue_(catalogue), cluster_(cluster), peers_(peers), stream_(stream) {}

    // Call it after each review of the roles.
    void tick(Now now);
    // Takes a replica_heartbeat or a heartbeat_mismatch. False if the message does not decode.
    bool on_message(Now now, const PeerEnvelope& envelope);

  private:
    struct FollowerNode {
        SetDigest in_sync;
        bool has_quiet_partition = false;
    };
    struct Received {
        std::uint64_t nonce = 0;  // of the leader's incarnation
        std::uint64_t digest = 0;
        std::uint64_t at_ms = 0;
    };

    void send(Now now);
    void send_for(Now now, Partition& partition, NodeId node, FollowerProgress& progress, FollowerNode& summary);
    bool is_quiet(Now now, Partition& partition, NodeId node, FollowerProgress& progress) const;
    void compare_received();

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    const Cluster& cluster_;
    PeerSender& peers_;
    ReplicaStream& stream_;
    std::uint64_t next_send_ms_ = 0;
    bool sends_digests_ = false;           // at every second send()
    std::set<NodeId> mismatched_;          // the followers that have reported a mismatch since the last send()
    std::map<NodeId, Received> received_;  // by leader, until the next tick
};

}  // namespace sedge::node
