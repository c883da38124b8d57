// The faults that damage a disk or put an older one back, and whether the mesh must survive each.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshFaults;

class MeshLosses {
  public:
    MeshLosses(MeshState& world, MeshFaults& faults) : world_(world), faults_(faults) {}

    void wipe_somebody();
    void flip_bits();
    void damage_last();
    bool survives_loss_of(std::size_t victim) const;
    bool voters_survive_loss_of(std::size_t victim) const;
    bool was_only_voter(std::size_t index) const;
    void take_backup(std::size_t victim);
    void review_lie();

  private:
    void damage_memory(std::size_t victim);
    bool is_kept_elsewhere(const PartitionId& partition, std::size_t victim,
                           std::optional<std::uint64_t> batch = std::nullopt, bool must_stay = false) const;
    bool has_intact_log(const PartitionId& partition, const node::Replica& replica, std::size_t except,
                        std::optional<std::uint64_t> batch) const;
    bool votes_survive_rollback(std::size_t victim, const MeshBackup& backup) const;
    void put_back(std::size_t victim, const std::shared_ptr<const MeshBackup>& backup, int tries);
    void begin_lie(std::size_t victim, const MeshBackup& backup);
    void bring_everybody_back();

    MeshState& world_;
    MeshFaults& faults_;
    std::set<node::AcceptorId> forgetful_;  // memories and logs that an old disk brought back
};

}  // namespace sedge::sim
