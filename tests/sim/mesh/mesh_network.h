// The network between the nodes of a simulated mesh, and between them and their clients.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshFaults;
class MeshChecks;
class MeshScaling;
class MeshUsers;

class MeshNetwork {
  public:
    MeshNetwork(MeshState& world, MeshFaults& faults, MeshChecks& checks, MeshScaling& scaling, MeshUsers& user_checks)
        : world_(world), faults_(faults), checks_(checks), scaling_(scaling), user_checks_(user_checks) {}

    void make_stream();
    void send_to_peer(std::size_t from, std::size_t to, Frames frames);
    void send_to_node(std::size_t to, const std::string& client, Buffer header);
    void send_to_client(std::size_t from, const std::string& client, Buffer header, Buffer body);
    void begin_slow_links();
    void check_deaths(std::size_t index, const node::Effects& effects);

  private:
    bool is_lost(const Link& link, node::PeerKind kind);
    void observe(const Link& link, const node::PeerEnvelope& envelope);
    void note_message(const Link& link, const node::PeerEnvelope& envelope);
    Frames with_bug(Frames frames) const;
    std::optional<Buffer> payload_with_bug(const node::PeerEnvelope& envelope) const;
    void create_wide_topic();
    void send_over_slow_link(const Link& link, const node::PeerEnvelope& envelope, Frames frames);

    MeshState& world_;
    MeshFaults& faults_;
    MeshChecks& checks_;
    MeshScaling& scaling_;
    MeshUsers& user_checks_;
    std::map<std::string, std::uint64_t> told_epochs_;  // by client; for a planted bug
    std::pair<std::string, std::uint64_t> outage_;      // the node that may be declared dead, and until when
};

}  // namespace sedge::sim
