// How a client finds the mesh. Part of the public face of libsedge.
//
// Producer, Consumer and Admin each have a thread of their own, which a child process does not get: make them after fork().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/client_keys.h"

namespace sedge {

struct ConnectOptions {
    // Any nodes of the mesh, as "host:port", "tcp://host:port" or "ipc://path". One that answers is enough: the others are learned from it,
    // and when it stops answering, the next one is tried, round and round.
    std::vector<std::string> nodes = {"127.0.0.1:7701"};
    // Producers and consumers connect to the leaders of their partitions too, which saves a hop. Where that is not possible everything goes
    // through one node, as it does with `false`.
    bool direct = true;
    // How long one attempt of a request waits for its answer. A node that has said nothing at all in that time is abandoned for the next.
    // On a slow link records may take longer, as long as answers keep coming.
    std::uint32_t request_timeout_ms = 10'000;
    // A request that finds no node to connect to for this long fails as `unreachable`.
    std::uint32_t connect_timeout_ms = 10'000;
    // Pause before trying one of `nodes` again: starts at the first value, doubles up to the second.
    std::uint32_t reconnect_min_ms = 20;
    std::uint32_t reconnect_max_ms = 1'000;
    // For a secured mesh, both of: the paths of mesh.key and of the user's NAME.key_secret. The constructor reads them.
    // Requests fail with invalid_config if they cannot be used, and with not_authorized if the mesh refuses them.
    std::string mesh_key{};
    std::string identity{};
    // Keys from elsewhere. If they are set, the two paths are ignored.
    std::optional<ClientKeys> keys{};
};

// "host:port,tcp://host:port" as its parts, without "tcp://"; empty parts are left out.
std::vector<std::string> split_nodes(std::string_view list);

}  // namespace sedge
