// The users of a simulated mesh: who changes them, and what must hold.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshUsers {
  public:
    explicit MeshUsers(MeshState& world) : world_(world) {}

    void make_user_clients();
    bool knows_its_users(std::string& why) const;
    std::optional<Buffer> payload_with_user_bug(const node::PeerEnvelope& envelope) const;

  private:
    MeshState& world_;
};

}  // namespace sedge::sim
