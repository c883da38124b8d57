// Divides the process's file descriptors among a node's ports, so that connections cannot starve the journal.
#pragma once

#include <cstddef>

namespace sedge::node {

struct ConnectionLimits {
    std::size_t clients = 0;
    std::size_t peers = 0;        // incoming connections
    std::size_t subscribers = 0;  // on the stream port
    double plain_share = 1;       // the part of the plain zmq sockets' peers that fits
    std::size_t kafka = 0;
    std::size_t mqtt = 0;
    std::size_t descriptors = 0;  // that all of these may take
};

// Raises the limit of open files if it can. Logs a warning if fewer than `wanted_clients` fit.
ConnectionLimits reserve_connections(std::size_t wanted_clients, std::size_t wanted_plain_peers = 0,
                                     std::size_t wanted_kafka = 0, std::size_t wanted_mqtt = 0);

// How many of `wanted` peers a stored entry of a plain socket may have, beside the `granted` ones of the others. Raises
// the limit of open files if it can.
std::size_t reserve_plain_peers(const ConnectionLimits& limits, std::size_t granted, std::size_t wanted);

}  // namespace sedge::node
