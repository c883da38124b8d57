// Moves and retirements in a simulated mesh: who requests them, and what must hold.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshFaults;
class MeshChecks;

class MeshScaling {
  public:
    MeshScaling(MeshState& world, MeshFaults& faults, MeshChecks& checks)
        : world_(world), faults_(faults), checks_(checks) {}

    void make_mover();
    bool may_lose_sole_partition(std::size_t index) const;
    void check_move_entry(std::size_t index, const node::JournalEntry& entry);
    void check_switches();
    std::optional<Buffer> payload_with_move_bug(const node::PeerEnvelope& envelope) const;
    void make_operator();
    void leave_for_long(std::size_t victim);
    void check_retirements();
    void watch_retirements(std::size_t index, const node::Effects& effects);
    bool has_only_members(std::string& why) const;
    std::optional<Buffer> payload_with_retirement_bug(const node::PeerEnvelope& envelope) const;

  private:
    bool lacks_nodes_for(const std::string& topic) const;
    void check_needless(std::size_t index, const std::string& what, bool is_leaving);
    void stop_removed(std::size_t index, std::uint64_t id);
    void replace_later(std::size_t index);

    MeshState& world_;
    MeshFaults& faults_;
    MeshChecks& checks_;
    node::RegisterValue retirements_value_;
};

}  // namespace sedge::sim
