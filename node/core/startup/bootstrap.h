// Decides which of the nodes that share a list of addresses creates their mesh, and when (docs/design/bootstrap.md).
//
// Invariant: the listed nodes are never in two meshes. Only the node at the lowest address creates one, and only after
// the same incarnations have said in two successive rounds that they have none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "schema/bytes.h"

namespace sedge::node {

// "Have you no mesh either?" A node that has none returns it with its own `list_digest`; a member ignores it.
struct BootstrapProbe {
    std::uint64_t list_digest = 0;
    std::uint64_t prober = 0;  // the nonce of its incarnation
    std::uint64_t round = 0;
    std::uint64_t seat = 0;  // the receiver's place in the sorted list
    bool is_final = false;   // the prober may create the mesh after this round
    std::string reply_to{};  // the prober's peer address; empty in the response
};

void encode_bootstrap_probe(const BootstrapProbe& probe, Buffer& out);
std::optional<BootstrapProbe> decode_bootstrap_probe(ByteView bytes);

// For one incarnation of a node without a mesh. Messages may be lost, late or doubled.
class Bootstrap {
  public:
    struct Outgoing {
        std::string address;
        BootstrapProbe probe;
    };

    // `addresses` are peer addresses in any order. This node need not be among them.
    Bootstrap(std::vector<std::string> addresses, std::string own_address, std::uint64_t start_nonce);

    // For the nodes that have not responded in this round. Send them at intervals.
    std::vector<Outgoing> probes() const;
    // Takes a probe or a response from the incarnation `sender`, and returns the response to a probe.
    std::optional<Outgoing> on_message(std::uint64_t sender, const BootstrapProbe& probe);
    // Once this is true, the caller creates the mesh and passes no further message.
    bool may_create_mesh() const { return may_create_mesh_; }
    // Join requests carry this number, and only a response that repeats it counts.
    std::uint64_t join_nonce() const { return join_nonce_; }
    // Why there is no mesh yet, for the log.
    std::string obstacle() const;

  private:
    struct Seat {
        std::string address;
        std::optional<std::uint64_t> present{}, previous{};  // who responded in this round, and in the one before
        bool has_other_list = false;
    };

    void on_response(std::uint64_t sender, const BootstrapProbe& response);
    bool is_founder() const { return seats_.front().previous == start_nonce_; }
    // Names two addresses that lead to one node; empty if there are none.
    std::string doubled_addresses() const;

    std::vector<Seat> seats_;
    std::string own_address_;
    std::uint64_t start_nonce_;
    std::uint64_t join_nonce_;
    std::uint64_t list_digest_ = 0;
    std::uint64_t round_ = 0;
    bool may_create_mesh_ = false;
};

}  // namespace sedge::node
