// How a node without a mesh gets into one: it asks the addresses that it was told, in turn, until a member lets it in (docs/design/replication.md).
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "node/core/membership/join_message.h"
#include "node/io/zmq/peer_transport.h"
#include "node/io/os/wall_clock.h"
#include "schema/status.h"

namespace sedge::node {

struct JoinOptions {
    std::vector<HostPort> members;      // where members listen for clients: they listen for peers one port above
    std::string caller;                 // the peer address of one more
    Member self;                        // the answer goes to its peer_address
    std::uint64_t start_nonce = 0;
    std::uint64_t ask_again_ms = 500;
    std::uint64_t tell_every_ms = 5'000;  // a line of log while nobody answers
    // A refusal before that is asked about again: a node that has died, whose place this one takes, counts as alive for another moment.
    std::uint64_t accept_refusal_after_ms = 3'000;
    std::uint64_t caller_patience_ms = 10'000;  // a caller that is silent for so long, or refuses, leaves this node to itself
    bool bootstraps = false;                    // `members` create a mesh if none of them has one
    std::function<void()> keep_waiting = [] {};  // called with each request
};

// A mesh keeps calling its dead members. Listens for such a call, and returns the caller's peer address; empty if none comes.
std::string await_caller(PeerTransport& peers, WallClock& clock, const std::atomic<bool>& stop);

// Returns once a member has answered. invalid_config: it refused, with its reason, or the members' keys differ from this node's.
// shutting_down: `stop` became true. An answer without a mesh id means that this node must create the mesh (bootstrap.h).
Result<JoinAnswer> join_mesh(const JoinOptions& options, PeerTransport& peers, WallClock& clock, const std::atomic<bool>& stop);

}  // namespace sedge::node
