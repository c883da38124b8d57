// Slow links between simulated nodes, as TCP presents them: nothing is lost or reordered, but a lost packet stalls its
// connection until it is retransmitted, and messages queue for the connection's bandwidth.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "node/core/peer/peer_envelope.h"
#include "tests/sim/random.h"

namespace sedge::sim {

struct SlowLinks {
    bool may_share_sites = false;  // in every other mesh, pairs of nodes have a LAN between them
    std::uint64_t round_trip_ms = 0;
    std::uint64_t loss_per_mille = 0;    // of packets, in each direction
    std::uint64_t bytes_per_second = 0;  // of each connection
    std::uint64_t message_us = 0;        // what each message occupies its connection for, as a slow receiver does
    std::uint64_t max_queue_ms = 0;      // votes and acknowledgements must not queue for longer; 0: no limit
};

class MeshLinks {
  public:
    MeshLinks(const SlowLinks& slow, std::size_t nodes, Random random);

    // When the message arrives. Throws Violation if it has to queue for too long.
    std::uint64_t arrival_us(std::uint64_t now_us, std::size_t from, std::size_t to, const node::PeerEnvelope& envelope,
                             std::size_t bytes);
    // The node's process has ended, so its connections have to be made anew.
    void disconnect(std::size_t node);

  private:
    enum class Lane : std::uint8_t { probe, control, bulk };
    struct Connection {
        std::uint64_t open_from_us = 0;
        std::uint64_t busy_until_us = 0;
        std::uint64_t last_arrival_us = 0;
    };

    static Lane lane_of(const node::PeerEnvelope& envelope);
    std::uint64_t one_way_us();

    SlowLinks slow_;
    Random random_;
    std::vector<std::size_t> sites_;                                                // by node
    std::map<std::tuple<std::size_t, std::size_t, Lane>, Connection> connections_;  // by sender and receiver
};

}  // namespace sedge::sim
