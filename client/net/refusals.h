// Decides when refused handshakes mean that the mesh does not accept this client. Pure: no sockets, no clock.
// Internal to libsedge.
//
// One refusal proves little. A new user may not have reached every node yet, and while a mesh is being secured or its
// key rotated, some nodes accept a client and others do not.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "schema/status.h"

namespace sedge {

// Why a node ended a handshake. A later value got further in the handshake, and so says more.
enum class Refusal : std::uint8_t {
    none,
    node_has_no_keys,
    node_needs_keys,
    wrong_mesh_key,
    unknown_identity,
    too_many_connections,
};

// The cause and the remedy.
std::string explain(Refusal refusal);

class Refusals {
  public:
    // `given`: the addresses that the user named.
    explicit Refusals(const std::vector<std::string>& given);

    void on_accepted(const std::string& address);
    // Refusal::none stands for any other failure to connect.
    void on_failed(std::uint64_t now_ms, const std::string& address, Refusal refusal);

    // For a request that found no node: ok if no node refuses the client, `unreachable` if some node may still accept
    // it, and `not_authorized` otherwise.
    Status status() const;
    // True if status() is `not_authorized`, every given address was tried, and the refusals have lasted.
    bool is_final() const;

  private:
    struct Address {
        bool is_given = false;
        bool has_accepted = false;  // at any time
        bool has_failed = false;    // since any node last accepted the client
        Refusal refusal = Refusal::none;
        std::uint64_t first_refused_ms = 0;
        std::uint64_t last_refused_ms = 0;
    };
    using Addresses = std::map<std::string, Address>;

    Addresses::const_iterator most_telling() const;

    Addresses addresses_;
};

}  // namespace sedge
